"""Waiting in event loops: the tickets that all of them use, and the loops of greenlets."""
