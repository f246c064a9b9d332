# Builds libplasmid for C and C++ programs and the command `plasmid`, and installs them:
#
#   make                                          builds both into target/release
#   make library                                  builds only the library
#   make install [PREFIX=/usr/local] [DESTDIR=]   installs what is built (needs no Rust)
#   make uninstall [PREFIX=/usr/local]            removes the installed files
#   make deb                                      builds Debian packages in target/deb
#
# For musl, pass TARGET=x86_64-unknown-linux-musl to `make` and `make install`. For Windows, pass
# TARGET=x86_64-pc-windows-gnu. The rules need GNU Make 3.81, which macOS has.
#
# The top-level Makefile includes this file. It also works on its own, from the repository root:
# `make -f ffi/install.mk library`

CARGO ?= cargo
NM ?= nm
OBJCOPY ?= objcopy
DLLTOOL ?= $(firstword $(shell command -v $(subst -pc-windows-gnu,-w64-mingw32,$(TARGET))-dlltool) dlltool)
# Apple's linker. Other systems do not have it.
LD64 ?= $(if $(filter Darwin,$(plasmid_host)),ld)

PREFIX ?= /usr/local
BINDIR ?= $(PREFIX)/bin
LIBDIR ?= $(PREFIX)/lib
INCLUDEDIR ?= $(PREFIX)/include
DATADIR ?= $(PREFIX)/share
# The directory into which cargo builds the library.
PLASMID_BUILD ?= $(or $(CARGO_TARGET_DIR),target)/$(addsuffix /,$(TARGET))release
# The program that is installed as the command. `make deb` builds it, unless another one is given.
PLASMID_COMMAND ?= $(PLASMID_BUILD)/plasmid$(plasmid_exe)

plasmid_make := $(MAKE) --no-print-directory -f ffi/install.mk
plasmid_version := $(shell sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml | head -n 1)
# ffi/build.rs sets the same SONAME. It does not follow the version, because the ABI only grows.
plasmid_abi := 0.1
plasmid_host := $(shell uname -s)
plasmid_system := $(or $(TARGET),$(plasmid_host))

# For each format: the shared library as cargo builds it, the file that is installed, the name by
# which programs load it, the name by which they link it, and what the static library needs.
ifneq ($(findstring apple,$(plasmid_system))$(filter Darwin,$(plasmid_system)),)
plasmid_format := macho
plasmid_built := libplasmid_ffi.dylib
plasmid_file := libplasmid.$(plasmid_version).dylib
plasmid_soname := libplasmid.$(plasmid_abi).dylib
plasmid_link := libplasmid.dylib
plasmid_needs :=
else ifneq ($(findstring windows,$(plasmid_system))$(findstring _NT,$(plasmid_system)),)
plasmid_format := pe
plasmid_built := plasmid_ffi.dll
plasmid_soname := plasmid.dll
plasmid_link := libplasmid.dll.a
plasmid_needs := ws2_32 ntdll userenv dbghelp
plasmid_exe := .exe
else
plasmid_format := elf
plasmid_built := libplasmid_ffi.so
plasmid_file := libplasmid.so.$(plasmid_version)
plasmid_soname := libplasmid.so.$(plasmid_abi)
plasmid_link := libplasmid.so
plasmid_needs := pthread dl
# A thread of the library can outlive its node, so a plugin that contains the code must stay loaded.
plasmid_stay := -Wl,-z,nodelete
# The archive is one object file, so only this flag leaves out what a program does not call.
plasmid_prune := -Wl,--gc-sections
endif

.PHONY: all library command archive install uninstall deb packages

# Only ELF archives always hide Zstandard. A program can use the copy in another one, so that copy
# must be whole. Any value of this variable replaces that in .cargo/config.toml.
plasmid_zstd := $(if $(filter elf,$(plasmid_format)),,HOST_CFLAGS=-DWHOLE_ZSTD)
plasmid_cargo = $(plasmid_zstd) $(CARGO) build --release $(addprefix --target=,$(TARGET))

# One call of Cargo builds both, so that all processors have work.
all:
	$(plasmid_cargo) -p plasmid-ffi -p plasmid-cli
	$(plasmid_make) archive

# An existing command is brought up to date too, because `install` would copy it.
library: ## Builds only the C library
	$(plasmid_cargo) -p plasmid-ffi \
		$(if $(wildcard $(PLASMID_BUILD)/plasmid$(plasmid_exe)),-p plasmid-cli)
	$(plasmid_make) archive

command: ## Builds only the command
	$(plasmid_cargo) -p plasmid-cli

# The static library from rustc exports all symbols of the Rust standard library and of Zstandard.
# They would clash with another Rust library, or with a program's own Zstandard. So this target
# prelinks it into one object file that exports only the functions of plasmid.h. It drops unused
# code. It also drops embedded LLVM bitcode, which a linker plugin from another LLVM version would
# try to read, and fail. And it drops the undefined symbols that only unused code has named, because
# the linker would demand them even if they were weak.
#
# Mach-O puts an underscore before each name.
archive: built = $(PLASMID_BUILD)/libplasmid_ffi.a
archive: names = $(PLASMID_BUILD)/libplasmid.names
archive: object = $(PLASMID_BUILD)/libplasmid.o
archive:
	@test -e $(built) || { echo "There is no $(built): run make first$(if \
		$(plasmid_exe), with TARGET=x86_64-pc-windows-gnu)" >&2; exit 1; }
	@rm -f $(PLASMID_BUILD)/libplasmid.a
	$(plasmid_archive_$(plasmid_format))

plasmid_list_names = $(NM) -g $(built) 2>/dev/null | sed -n 's/.* T \(_*plasmid_\)/\1/p' > $(names) \
	&& test -s $(names) || { echo "$(NM) finds no function in $(built): set NM" >&2; exit 1; }

# musl has no stack unwinder, which panics need, so Rust's libunwind is linked in. LLVM's linker must
# keep the unused code, because it would also drop the tables for unwinding.
plasmid_collect = $(if $(findstring LLD,$(shell $(LD) --version)),,--gc-sections)
define plasmid_archive_elf
@$(plasmid_list_names)
@$(LD) -r --force-group-allocation $(plasmid_collect) $$(sed 's/^/-u /' $(names)) \
	-o $(object) $(built) $(if $(findstring musl,$(TARGET)),\
		$$(rustc --print target-libdir --target $(TARGET))/self-contained/libunwind.a)
@$(OBJCOPY) -R .llvmbc -R .llvmcmd --keep-global-symbols=$(names) $(object)
@$(NM) -u $(object) | sed 's/.* //' > $(names).undefined
@$(OBJCOPY) --strip-debug --strip-unneeded-symbols=$(names).undefined $(object)
@$(AR) rcs $(PLASMID_BUILD)/libplasmid.a $(object)
endef

# Only Apple's linker can prelink Mach-O. Without it, the library stays as rustc wrote it.
ifneq ($(LD64),)
plasmid_arch = $(patsubst aarch64,arm64,$(firstword $(subst -, ,$(TARGET)) $(shell uname -m)))
plasmid_macos = $(or $(MACOSX_DEPLOYMENT_TARGET),11.0)
define plasmid_archive_macho
@$(plasmid_list_names)
@$(LD64) -r -S -arch $(plasmid_arch) -platform_version macos $(plasmid_macos) $(plasmid_macos) \
	-exported_symbols_list $(names) $$(sed 's/^/-u /' $(names)) -o $(object) $(built)
@$(AR) rcs $(PLASMID_BUILD)/libplasmid.a $(object)
endef
else
plasmid_archive_macho = @cp $(built) $(PLASMID_BUILD)/libplasmid.a
endif

# On Windows, the static library stays as rustc wrote it. An import library contains the name of its
# DLL, so plasmid.dll needs a new one.
define plasmid_archive_pe
@$(plasmid_list_names)
@cp $(built) $(PLASMID_BUILD)/libplasmid.a
@{ echo LIBRARY $(plasmid_soname); echo EXPORTS; cat $(names); } > $(PLASMID_BUILD)/plasmid.def
@$(DLLTOOL) -d $(PLASMID_BUILD)/plasmid.def -l $(PLASMID_BUILD)/$(plasmid_link)
endef

# Returns the path from the directory $(1) to $(2). All three are lists of components.
plasmid_relative = $(if $(filter $(firstword $(1)),$(firstword $(2))),$(call plasmid_relative,\
	$(wordlist 2,$(words $(1)),$(1)),$(wordlist 2,$(words $(2)),$(2))),$(patsubst %,..,$(1)) $(2))
plasmid_split = $(subst /, ,$(abspath $(1)))
plasmid_join = $(subst $() ,$(1),$(strip $(2)))

# The installed files refer to each other by relative paths, so the prefix is relocatable. `@UP@` is
# the relative path from a subdirectory of LIBDIR to PREFIX. On macOS, a program finds the library
# only through a search path of its own. On Linux, pkg-config adds no search path, because that
# would end up in packaged and cross-compiled programs too.
plasmid_up = $(call plasmid_join,/,$(call plasmid_relative,\
	$(call plasmid_split,$(LIBDIR)/pkgconfig),$(call plasmid_split,$(PREFIX))))
plasmid_rpath_macho := -Wl,-rpath,$${libdir}
plasmid_fill = sed -e 's|@VERSION@|$(plasmid_version)|g' -e 's|@SONAME@|$(plasmid_soname)|g' \
	-e 's|@FILE@|$(plasmid_file)|g' -e 's|@UP@|$(plasmid_up)|g' \
	-e 's|@BINDIR@|$(BINDIR:$(PREFIX)/%=$${prefix}/%)|g' \
	-e 's|@LIBDIR@|$(LIBDIR:$(PREFIX)/%=$${prefix}/%)|g' \
	-e 's|@INCLUDEDIR@|$(INCLUDEDIR:$(PREFIX)/%=$${prefix}/%)|g' \
	-e 's|@RPATH@|$(plasmid_rpath_$(plasmid_format))|g' \
	-e 's|@NEEDS@|$(call plasmid_join,;,$(plasmid_needs) $(plasmid_stay))|g' \
	-e 's|@PRUNE@|$(plasmid_prune)|g' \
	-e 's|@NEEDS_FLAGS@|$(addprefix -l,$(plasmid_needs))|g' -e 's| *$$||'

# Windows looks for a DLL where it looks for programs. On Linux, the files of other versions must go,
# because ldconfig would choose the newest.
ifeq ($(plasmid_format),pe)
plasmid_install_shared = install -d $(DESTDIR)$(BINDIR) && \
	install -m 755 $(PLASMID_BUILD)/$(plasmid_built) $(DESTDIR)$(BINDIR)/$(plasmid_soname) && \
	install -m 644 $(PLASMID_BUILD)/$(plasmid_link) $(lib)
else
plasmid_install_shared = install -m 755 $(PLASMID_BUILD)/$(plasmid_built) $(lib)/$(plasmid_file) && \
	ln -sf $(plasmid_file) $(lib)/$(plasmid_soname) && ln -sf $(plasmid_soname) $(lib)/$(plasmid_link) && \
	find $(lib)/ -maxdepth 1 -name 'libplasmid.so.*.*.*' ! -name $(plasmid_file) -delete
endif

install uninstall: lib = $(DESTDIR)$(LIBDIR)
install: | $(filter all library command,$(MAKECMDGOALS))
install: ## Installs the C library and the command below PREFIX
	@test -e $(PLASMID_BUILD)/libplasmid.a || \
		{ echo "There is no $(PLASMID_BUILD)/libplasmid.a: run make first" >&2; exit 1; }
	install -d $(lib)/pkgconfig $(lib)/cmake/plasmid $(DESTDIR)$(INCLUDEDIR) \
		$(DESTDIR)$(DATADIR)/plasmid
	install -m 644 $(PLASMID_BUILD)/libplasmid.a $(lib)
	install -m 644 ffi/tsan.supp ffi/valgrind.supp $(DESTDIR)$(DATADIR)/plasmid
	@if [ -e $(PLASMID_BUILD)/$(plasmid_built) ]; then $(plasmid_install_shared); fi
	install -m 644 $(wildcard include/*.h include/*.hpp) $(DESTDIR)$(INCLUDEDIR)
	@$(plasmid_fill) ffi/plasmid.pc.in > $(lib)/pkgconfig/plasmid.pc
	@$(plasmid_fill) ffi/plasmidConfig.cmake.in > $(lib)/cmake/plasmid/plasmidConfig.cmake
	@$(plasmid_fill) ffi/plasmidConfigVersion.cmake.in \
		> $(lib)/cmake/plasmid/plasmidConfigVersion.cmake
	@# A redirection obeys the umask, unlike `install`.
	@chmod 644 $(lib)/pkgconfig/plasmid.pc $(lib)/cmake/plasmid/plasmidConfig.cmake \
		$(lib)/cmake/plasmid/plasmidConfigVersion.cmake
	@if [ -e $(PLASMID_COMMAND) ]; then \
		install -d $(DESTDIR)$(BINDIR) && \
		install -m 755 $(PLASMID_COMMAND) $(DESTDIR)$(BINDIR)/plasmid$(plasmid_exe); fi
	@# Refresh the loader's cache so that programs find the library. This fails without root, and on
	@# systems that have no such cache.
	@test -n "$(DESTDIR)" || ldconfig 2>/dev/null || true

uninstall: ## Removes the C library and the command from PREFIX
	rm -f $(foreach name,libplasmid.a $(plasmid_file) $(plasmid_soname) $(plasmid_link) \
			pkgconfig/plasmid.pc cmake/plasmid/plasmidConfig.cmake \
			cmake/plasmid/plasmidConfigVersion.cmake,"$(lib)/$(name)") \
		$(foreach name,$(notdir $(wildcard include/*)),"$(DESTDIR)$(INCLUDEDIR)/$(name)") \
		$(foreach name,tsan.supp valgrind.supp,"$(DESTDIR)$(DATADIR)/plasmid/$(name)") \
		$(foreach name,plasmid$(plasmid_exe) $(plasmid_soname),"$(DESTDIR)$(BINDIR)/$(name)")
	@# These stay if they have other files, such as a node's data in ~/.local/share/plasmid.
	@rmdir "$(lib)/cmake/plasmid" "$(DESTDIR)$(DATADIR)/plasmid" 2>/dev/null || true
	@test -n "$(DESTDIR)" || ldconfig 2>/dev/null || true

deb: library $(if $(filter file,$(origin PLASMID_COMMAND)),command) ## Builds Debian packages
	$(plasmid_make) packages

packages: PLASMID_DEB ?= $(or $(CARGO_TARGET_DIR),target)/deb
packages:
	umask 022 && \
		MAKE="$(plasmid_make)" sh ffi/deb.sh $(PLASMID_DEB) $(plasmid_version) $(plasmid_abi) \
		$(PLASMID_LICENCES)
