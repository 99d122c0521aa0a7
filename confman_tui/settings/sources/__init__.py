"""Where settings come from (environment variables, the settings file, contexts), and which source wins."""
