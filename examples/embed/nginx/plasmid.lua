-- Makes each worker of nginx a node. nginx.conf calls these functions.

local ffi = require("ffi")
local BUDGET = 60000
local M, C, config, node, host = {}

-- Raises the error text of `handle`, unless `status` is PLASMID_OK.
local function check(handle, status)
  if status == C.PLASMID_OK then return end
  local bytes, text = ffi.new("plasmid_bytes *[1]"), ffi.new("plasmid_slice")
  C.plasmid_error_text(handle, status, bytes)
  C.plasmid_bytes_data(bytes[0], text)
  local message = ffi.string(text.data, text.len)
  C.plasmid_bytes_free(bytes[0])
  error(message, 2)
end

-- Calls `create(out)`, and returns the new handle. It lasts as long as the process.
local function new(kind, create)
  local out = ffi.new("plasmid_" .. kind .. " *[1]")
  local status = create(out)
  check(out[0], status)
  return out[0]
end

-- Runs in the master. An error here keeps nginx from starting, and refuses a reload.
function M.configure(prefix, data_dir)
  local secret = (os.getenv("PLASMID_SECRETS") or "") .. (os.getenv("PLASMID_SECRETS_FILE") or "")
  assert(secret:match("%S"), "set PLASMID_SECRETS or PLASMID_SECRETS_FILE")
  local header = assert(io.open(prefix .. "/include/plasmid_cdef.h"))
  ffi.cdef(header:read("*a"))
  header:close()
  C = ffi.load(prefix .. "/lib/libplasmid.so.0.1")
  config = new("config", C.plasmid_config_new)
  check(config, C.plasmid_config_set_cluster(config, "shop", 4))
  -- A reload can end all old workers before a new one has their keys.
  check(config, C.plasmid_config_set_data_dir(config, data_dir, #data_dir))
  check(config, C.plasmid_config_read_env(config))
end

function M.start()
  node = new("node", function(out) return C.plasmid_node_new(nil, 0, config, out) end)
  host = new("host", function(out) return C.plasmid_node_host(node, out) end)
  -- After the timeout, the worker serves the keys of the data directory.
  C.plasmid_perror("plasmid", node, C.plasmid_node_wait_ready(node, 10000, nil))
end

function M.stop()
  if node then check(node, C.plasmid_node_close(node)) end
end

-- GET /flag?name=sale returns the value of a shared key.
function M.serve_flag()
  local name, bytes = ngx.unescape_uri(ngx.var.arg_name or ""), ffi.new("plasmid_bytes *[1]")
  local status, value = C.plasmid_shared_get_bytes(host, name, #name, bytes), nil
  if status == C.PLASMID_OK then
    local slice = ffi.new("plasmid_slice")
    C.plasmid_bytes_data(bytes[0], slice)
    value = ffi.string(slice.data, slice.len)
  end
  C.plasmid_bytes_free(bytes[0]) -- the collector does not know its size, and would wait too long
  if status == C.PLASMID_NOT_FOUND then return ngx.exit(ngx.HTTP_NOT_FOUND) end
  check(host, status)
  ngx.print(value)
end

-- POST /gossip answers one message of a host that has the secret.
function M.serve_gossip()
  ngx.req.read_body()
  local message = ngx.req.get_body_data() or ""
  local out, len = ffi.new("char[?]", BUDGET), ffi.new("size_t[1]")
  local again = ffi.new("uint32_t[1]")
  local status = C.plasmid_host_receive(host, message, #message, out, BUDGET, len, again)
  if status ~= C.PLASMID_OK then return ngx.exit(ngx.HTTP_BAD_REQUEST) end
  ngx.header["Plasmid-Again"] = again[0] -- only the client can start the next round
  ngx.print(ffi.string(out, len[0]))
end

return M
