-- Usage: luajit cdef.lua INCLUDE_DIR
--
-- Loads plasmid_cdef.h, and checks it against the constants and functions of plasmid.h.

local ffi = require("ffi")

local function read(name)
  local file = assert(io.open(arg[1] .. "/" .. name))
  local text = file:read("*a")
  file:close()
  return text
end

ffi.cdef(read("plasmid_cdef.h"))
local C = ffi.load("plasmid")
local header = read("plasmid.h"):match("%- Start here %-(.*)")

local constants, functions = 0, 0
for name, value in header:gmatch("\n#define (PLASMID_[%u_]+) (%S+)") do
  assert(name == "PLASMID_ALL" or C[name] == tonumber(value), name)
  constants = constants + 1
end
for name in header:gmatch("\nPLASMID_API[^(]-(plasmid_[%l_]+)%(") do
  assert(type(C[name]) == "cdata", name)
  functions = functions + 1
end
assert(constants > 50 and functions > 150, constants .. " constants, " .. functions .. " functions")
