"""The processes of the user's own nodes: tells them from tunnels, and starts a killed one again as it ran."""
