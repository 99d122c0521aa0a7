"""Puts findings and verdicts into words. It lies below `storage`, because saved files hold these sentences too, and
above `results`, so that no verdict can depend on one."""
