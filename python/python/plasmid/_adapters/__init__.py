"""The private parts of the adapters. Only `too_large` imports a framework."""
