"""Runs the code that remote.py sends to the standard input, and sends the results back."""

import pickle
import sys
import traceback

import plasmid

names = {"plasmid": plasmid}
while sys.stdin.buffer.peek(1):
    code, variables = pickle.load(sys.stdin.buffer)
    names |= variables
    try:
        try:
            compiled = compile(code, "<test>", "eval")
        except SyntaxError:
            compiled = compile(code, "<test>", "exec")
        answer = pickle.dumps((eval(compiled, names), None))
    except Exception:
        answer = pickle.dumps((None, traceback.format_exc()))
    sys.stdout.buffer.write(answer)
    sys.stdout.buffer.flush()
