# leasehold_pkgconfig(NAME FLAGS...) writes NAME.pc from NAME.pc.in. FLAGS: what a program needs that links libNAME.a.
#
# These flags are in Libs.private. With Requires.private, pkg-config would want the .pc files of the libraries for the shared library too, and
# for --static also the files of all that libcurl can use.

# The paths are relative, so that the installed files can be moved to another folder. A folder that was given as an absolute path stays so.
file(RELATIVE_PATH PC_PREFIX ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_PREFIX})
set(PC_PREFIX "\${pcfiledir}/${PC_PREFIX}")
if(IS_ABSOLUTE "${CMAKE_INSTALL_LIBDIR}")
  set(PC_PREFIX ${CMAKE_INSTALL_PREFIX})
endif()
foreach(folder LIBDIR INCLUDEDIR)
  set(PC_${folder} "\${prefix}/${CMAKE_INSTALL_${folder}}")
  if(IS_ABSOLUTE "${CMAKE_INSTALL_${folder}}")
    set(PC_${folder} ${CMAKE_INSTALL_${folder}})
  endif()
endforeach()

function(leasehold_pkgconfig name)
  set(flags ${ARGN} -pthread)
  foreach(folder ${CMAKE_C_IMPLICIT_LINK_DIRECTORIES})
    list(REMOVE_ITEM flags -L${folder})
  endforeach()
  list(REMOVE_DUPLICATES flags)
  list(JOIN flags " " PC_PRIVATE)
  configure_file(${name}.pc.in ${CMAKE_CURRENT_BINARY_DIR}/${name}.pc @ONLY)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${name}.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT dev)
endfunction()
