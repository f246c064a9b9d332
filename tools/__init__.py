"""The programs that build the packages of a release, and the website."""
