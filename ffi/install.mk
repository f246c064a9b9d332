# Builds libplasmid for C and C++ programs and the command `plasmid`, and installs them:
#
#   make                                          builds both into target/release
#   make install [PREFIX=/usr/local] [DESTDIR=]   installs what is built (needs no Rust)
#   make deb                                      builds Debian packages in target/deb
#
# For musl, pass TARGET=x86_64-unknown-linux-musl to `make` and `make install`.
#
# The top-level Makefile includes this file. It also works on its own, from the repository root:
# `make -f ffi/install.mk library`

CARGO ?= cargo
NM ?= nm
OBJCOPY ?= objcopy

PREFIX ?= /usr/local
BINDIR ?= $(PREFIX)/bin
LIBDIR ?= $(PREFIX)/lib
INCLUDEDIR ?= $(PREFIX)/include
# The directory into which cargo builds the library.
PLASMID_BUILD ?= $(or $(CARGO_TARGET_DIR),target)/$(addsuffix /,$(TARGET))release
# The program that is installed as the command. `make deb` builds it, unless another one is given.
PLASMID_COMMAND ?= $(PLASMID_BUILD)/plasmid

plasmid_make := $(MAKE) --no-print-directory -f ffi/install.mk
plasmid_version := $(shell sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml | head -n 1)
# ffi/build.rs sets the same SONAME. It does not follow the version, because the ABI only grows.
plasmid_abi := 0.1
plasmid_soname := libplasmid.so.$(plasmid_abi)

.PHONY: library command archive install deb packages
# Rust does not build shared libraries for musl. This uses `cargo rustc` because `cargo build` would
# also build the rlib, which disables link-time optimisation.
library:
	$(CARGO) rustc --release -p plasmid-ffi --lib $(addprefix --target=,$(TARGET)) \
		$(if $(findstring musl,$(TARGET)),,--crate-type cdylib) --crate-type staticlib
	$(plasmid_make) archive

command:
	$(CARGO) build --release -p plasmid-cli $(addprefix --target=,$(TARGET))

# The static library from rustc exports all symbols of the Rust standard library and of Zstandard.
# They would clash with another Rust library, or with a program's own Zstandard. So this target
# prelinks it into one object file that exports only the functions of plasmid.h. It drops unused
# code. It also drops embedded LLVM bitcode, which a linker plugin from another LLVM version would
# try to read, and fail.
#
# musl has no stack unwinder, which panics need, so Rust's libunwind is linked in.
archive: names = $(PLASMID_BUILD)/libplasmid.names
archive: object = $(PLASMID_BUILD)/libplasmid.o
archive:
	@$(NM) -g --defined-only $(PLASMID_BUILD)/libplasmid_ffi.a 2>/dev/null \
		| sed -n 's/.* T \(plasmid_\)/\1/p' > $(names)
	@$(LD) -r --force-group-allocation --gc-sections $$(sed 's/^/-u /' $(names)) \
		-o $(object) $(PLASMID_BUILD)/libplasmid_ffi.a $(if $(findstring musl,$(TARGET)),\
			$$(rustc --print target-libdir --target $(TARGET))/self-contained/libunwind.a)
	@$(OBJCOPY) --strip-debug -R .llvmbc -R .llvmcmd --keep-global-symbols=$(names) $(object)
	@rm -f $(PLASMID_BUILD)/libplasmid.a
	@$(AR) rcs $(PLASMID_BUILD)/libplasmid.a $(object)

# The installed files refer to each other by relative paths, so the prefix is relocatable. `@UP@` is
# the relative path from a subdirectory of LIBDIR to PREFIX.
plasmid_up = $$(realpath -ms --relative-to=$(LIBDIR)/pkgconfig $(PREFIX))
plasmid_fill = sed -e 's|@VERSION@|$(plasmid_version)|g' -e 's|@SONAME@|$(plasmid_soname)|g' \
	-e "s|@UP@|$(plasmid_up)|g" \
	-e 's|@LIBDIR@|$(LIBDIR:$(PREFIX)/%=$${prefix}/%)|g' \
	-e 's|@INCLUDEDIR@|$(INCLUDEDIR:$(PREFIX)/%=$${prefix}/%)|g'

install: lib = $(DESTDIR)$(LIBDIR)
install:
	@test -e $(PLASMID_BUILD)/libplasmid.a || \
		{ echo "There is no $(PLASMID_BUILD)/libplasmid.a: run make first" >&2; exit 1; }
	install -d $(lib)/pkgconfig $(lib)/cmake/plasmid $(DESTDIR)$(INCLUDEDIR)
	install -m 644 $(PLASMID_BUILD)/libplasmid.a $(lib)
	@if [ -e $(PLASMID_BUILD)/libplasmid_ffi.so ]; then \
		install -m 755 $(PLASMID_BUILD)/libplasmid_ffi.so $(lib)/libplasmid.so.$(plasmid_version) && \
		ln -sf libplasmid.so.$(plasmid_version) $(lib)/$(plasmid_soname) && \
		ln -sf $(plasmid_soname) $(lib)/libplasmid.so; fi
	install -m 644 include/plasmid.h include/plasmid.hpp $(DESTDIR)$(INCLUDEDIR)
	@$(plasmid_fill) ffi/plasmid.pc.in > $(lib)/pkgconfig/plasmid.pc
	@$(plasmid_fill) ffi/plasmidConfig.cmake.in > $(lib)/cmake/plasmid/plasmidConfig.cmake
	@$(plasmid_fill) ffi/plasmidConfigVersion.cmake.in \
		> $(lib)/cmake/plasmid/plasmidConfigVersion.cmake
	@# A redirection obeys the umask, unlike `install`.
	@chmod 644 $(lib)/pkgconfig/plasmid.pc $(lib)/cmake/plasmid/plasmidConfig.cmake \
		$(lib)/cmake/plasmid/plasmidConfigVersion.cmake
	@if [ -e $(PLASMID_COMMAND) ]; then \
		install -d $(DESTDIR)$(BINDIR) && \
		install -m 755 $(PLASMID_COMMAND) $(DESTDIR)$(BINDIR)/plasmid; fi
	@# Refresh the loader's cache so that programs find the library. This fails without root.
	@test -n "$(DESTDIR)" || ldconfig 2>/dev/null || true

deb: library $(if $(filter file,$(origin PLASMID_COMMAND)),command)
	$(plasmid_make) packages

packages: PLASMID_DEB ?= $(or $(CARGO_TARGET_DIR),target)/deb
packages:
	umask 022 && \
		MAKE="$(plasmid_make)" sh ffi/deb.sh $(PLASMID_DEB) $(plasmid_version) $(plasmid_abi)
