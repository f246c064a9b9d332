-- Publishes its language, and prints everything that the members of its cluster write.
-- Usage: luajit member.lua [CLUSTER]. It leaves when the shared key "stop" is set.

local ffi = require("ffi")

local here = arg[0]:match("^(.*/)") or ""
local header = assert(io.open(here .. "../../include/plasmid_cdef.h"))
ffi.cdef(header:read("*a"))
header:close()
local C = ffi.load(ffi.os == "Linux" and "libplasmid.so.0.1" or "plasmid")
-- Collecting `C` would unload the library, while its thread and its finalisers still need it.
package.loaded.libplasmid = C
assert(C.plasmid_abi_version() == C.PLASMID_ABI_VERSION, "libplasmid has another ABI")

local FOREVER = -1ULL

local function copy(slice)
  return ffi.string(slice.data, slice.len)
end

-- Raises the error text of `handle`, unless `status` is PLASMID_OK.
local function check(handle, status)
  if status == C.PLASMID_OK then return end
  local bytes, slice = ffi.new("plasmid_bytes *[1]"), ffi.new("plasmid_slice")
  local has_text = C.plasmid_error_text(handle, status, bytes) == C.PLASMID_OK
    and C.plasmid_bytes_data(bytes[0], slice) == C.PLASMID_OK
  local text = has_text and copy(slice) or ffi.string(C.plasmid_status_name(status))
  C.plasmid_bytes_free(bytes[0])
  error(text, 2)
end

-- Calls `create(out)`, and returns the new handle. The collector frees it, even after a failure.
local function new(kind, create)
  local out = ffi.new("plasmid_" .. kind .. " *[1]")
  local status = create(out)
  local handle = ffi.gc(out[0], C["plasmid_" .. kind .. "_free"])
  check(handle, status)
  return handle
end

local function follow(host)
  local news = new("news", function(out) return C.plasmid_news_new(host, out) end)
  local changes = new("changes", function(out) return C.plasmid_host_changes(host, nil, out) end)
  local change = ffi.new("plasmid_change")
  while true do
    local status = C.plasmid_changes_next(changes, change)
    if status == C.PLASMID_NOT_FOUND then
      -- A signal ends this wait, so that the interpreter can react to Ctrl-C.
      status = C.plasmid_news_wait(news, FOREVER)
      if status ~= C.PLASMID_TIMED_OUT then check(news, status) end
    else
      check(changes, status)
      if change.kind == C.PLASMID_CHANGE_SET then
        local key = copy(change.key)
        if change.is_shared == 1 and key == "stop" then return end
        io.write(copy(change.participant), ": ", key, " is ", copy(change.value), "\n")
      end
    end
  end
end

io.stdout:setvbuf("line")
local cluster, key, value = arg[1] or "shop", "language", "Lua"
local config = new("config", C.plasmid_config_new)
check(config, C.plasmid_config_set_cluster(config, cluster, #cluster))
local node = new("node", function(out) return C.plasmid_node_from_env(config, out) end)
-- This host keeps the node running, even if the collector frees `node` first.
local host = new("host", function(out) return C.plasmid_node_owning_host(node, out) end)

check(host, C.plasmid_host_set(host, key, #key, value, #value, nil))
follow(host)
check(node, C.plasmid_node_close(node))
