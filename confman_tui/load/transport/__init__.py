"""The HTTP/1.1 and gRPC clients that Locust users send requests with, and the classification of their errors."""
