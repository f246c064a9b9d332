# frozen_string_literal: true

# Publishes its language, and prints everything that the members of its cluster write.
# Usage: ruby member.rb [CLUSTER]. It leaves when the shared key "stop" is set.

require 'ffi'
require 'io/wait'

# The part of plasmid.h that this program uses.
module Plasmid
  extend FFI::Library
  ffi_lib FFI::Platform::IS_LINUX ? 'libplasmid.so.0.1' : 'plasmid'

  OK = 0
  NOT_FOUND = 1
  TIMED_OUT = 16
  CHANGE_SET = 1

  class Error < StandardError; end

  # Bytes that the library lends. `to_s` copies them.
  class Slice < FFI::Struct
    layout data: :pointer, len: :size_t

    def to_s = self[:len].zero? ? '' : self[:data].read_bytes(self[:len])
  end

  class Change < FFI::Struct
    layout kind: :uint32, is_shared: :uint32, participant: Slice, key: Slice, value: Slice,
           version: :uint64, generation: :uint64
  end

  {
    config_new: %i[pointer],
    config_set_cluster: %i[pointer buffer_in size_t],
    node_from_env: %i[pointer pointer],
    node_owning_host: %i[pointer pointer],
    host_set: %i[pointer buffer_in size_t buffer_in size_t pointer],
    host_changes: %i[pointer pointer pointer],
    changes_next: %i[pointer pointer],
    news_new: %i[pointer pointer],
    news_fd: %i[pointer pointer],
    news_wait: %i[pointer uint64],
    error_text: %i[pointer int32 pointer],
    bytes_data: %i[pointer pointer]
  }.each { |name, arguments| attach_function name, "plasmid_#{name}", arguments, :int32 }
  %i[config node host changes news bytes].each do |kind|
    attach_function "#{kind}_free", "plasmid_#{kind}_free", %i[pointer], :void
  end
  # Closing can take two seconds, so it lets other threads run.
  attach_function :node_close, :plasmid_node_close, %i[pointer], :int32, blocking: true

  # Raises the error text of `handle`, unless `status` is OK.
  def self.check(handle, status)
    return if status == OK

    out = FFI::MemoryPointer.new(:pointer)
    slice = Slice.new
    has_text = error_text(handle, status, out) == OK && bytes_data(out.read_pointer, slice) == OK
    text = has_text ? slice.to_s : "status #{status}"
    bytes_free(out.read_pointer)
    raise Error, text
  end

  # Returns the handle that the block writes. The collector frees it, even after a failure.
  def self.create(kind)
    out = FFI::MemoryPointer.new(:pointer)
    status = yield out
    handle = FFI::AutoPointer.new(out.read_pointer, method("#{kind}_free"))
    check(handle, status)
    handle
  end

  # Yields each change of `host`. A change is valid only until the block returns.
  def self.follow(host)
    news = create(:news) { |out| news_new(host, out) }
    changes = create(:changes) { |out| host_changes(host, nil, out) }
    fd = FFI::MemoryPointer.new(:int32)
    check(news, news_fd(news, fd))
    # Ruby itself waits for the descriptor, so other threads, fibers and Ctrl-C keep working.
    io = IO.for_fd(fd.read_int32, autoclose: false)
    change = Change.new
    while io.wait_readable
      status = news_wait(news, 0)
      check(news, status) unless status == TIMED_OUT
      yield change while (status = changes_next(changes, change)) == OK
      check(changes, status) unless status == NOT_FOUND
    end
  end
end

$stdout.sync = true
cluster = ARGV.fetch(0, 'shop')
key = 'language'
value = 'Ruby'
config = Plasmid.create(:config) { |out| Plasmid.config_new(out) }
Plasmid.check(config, Plasmid.config_set_cluster(config, cluster, cluster.bytesize))
node = Plasmid.create(:node) { |out| Plasmid.node_from_env(config, out) }
begin
  # This host keeps the node running, even if the collector frees `node` first.
  host = Plasmid.create(:host) { |out| Plasmid.node_owning_host(node, out) }
  Plasmid.check(host, Plasmid.host_set(host, key, key.bytesize, value, value.bytesize, nil))
  Plasmid.follow(host) do |change|
    next unless change[:kind] == Plasmid::CHANGE_SET
    break if change[:is_shared] == 1 && change[:key].to_s == 'stop'

    puts "#{change[:participant]}: #{change[:key]} is #{change[:value]}"
  end
ensure
  Plasmid.check(node, Plasmid.node_close(node))
end
