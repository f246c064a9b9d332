"""The private parts of the adapters. None of them imports a framework."""
