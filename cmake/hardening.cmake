# What makes a fault in our C code hard to exploit; tests/structure/check_hardening.py reads it from
# the built programs. The target `raftogram_hardening` carries the flags.
#
# Not with sanitizers: their runtimes replace what FORTIFY checks, and they find more than these do.
include(CheckPIESupported)

# Positions that are independent, for programs as for objects (CMAKE_POSITION_INDEPENDENT_CODE).
check_pie_supported(LANGUAGES C)

add_library(raftogram_hardening INTERFACE)

if(NOT RAFTOGRAM_SANITIZE)
  # This is -fhardened without its zeroing of local variables, which slows Publish down by up to 8 %.
  target_compile_options(raftogram_hardening INTERFACE -fstack-protector-strong -fstack-clash-protection)
  # glibc wants optimisation for it, and warns without.
  target_compile_options(raftogram_hardening INTERFACE
                         $<$<CONFIG:Release,RelWithDebInfo,MinSizeRel>:-U_FORTIFY_SOURCE>
                         $<$<CONFIG:Release,RelWithDebInfo,MinSizeRel>:-D_FORTIFY_SOURCE=3>)
  target_link_options(raftogram_hardening INTERFACE LINKER:-z,relro,-z,now,-z,noexecstack)
  if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|amd64|AMD64)$")
    target_compile_options(raftogram_hardening INTERFACE -fcf-protection=full)
    # Debian's start files bear no mark, and one unmarked object unmarks the program. Its shadow stack
    # is marked all the same: they return as they are called. Its indirect branches are not: they do
    # not land on endbr64 there.
    target_link_options(raftogram_hardening INTERFACE LINKER:-z,shstk)
  elseif(CMAKE_SYSTEM_PROCESSOR MATCHES "^(aarch64|arm64)$")
    target_compile_options(raftogram_hardening INTERFACE -mbranch-protection=standard)
  endif()
endif()
