# Runs during installation. In the pages below the folder `manual`, it replaces each link to a part of the sources by its text.
get_filename_component(manual "${manual}" ABSOLUTE BASE_DIR "${CMAKE_INSTALL_PREFIX}")
set(sources "(bench|bindings|cmake|include|man|packaging|proof|scripts|src|tests)/|Dockerfile|LICENSE|Makefile")
file(GLOB_RECURSE pages "$ENV{DESTDIR}${manual}/*.md")
foreach(page IN LISTS pages)
  file(READ "${page}" text)
  string(REGEX REPLACE "\\[([^][]*)\\]\\((\\.\\./)*(${sources})[^)]*\\)" "\\1" text "${text}")
  file(WRITE "${page}" "${text}")
endforeach()
