"""Times each election and determines its cause. No I/O."""
