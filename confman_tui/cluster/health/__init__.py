"""The one health model behind `status`, `watch`, the dashboard, Prometheus and reports. No I/O."""
