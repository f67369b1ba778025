# Writes a C file with one NUL-terminated array for each input file:
#   cmake -DOUTPUT=status_page_files.c "-DFILES=status_page.html;status_page.css;status_page.js" -P embed.cmake
set(text "/* Made from rpcd/status_page/ by embed.cmake. */\n#include \"rpcd/status_page/status_page_files.h\"\n")
foreach(file IN LISTS FILES)
  get_filename_component(name ${file} NAME)
  string(REPLACE "." "_" name ${name})
  file(READ ${file} hex HEX)
  string(REGEX REPLACE "(................................)" "\\1\n" hex "${hex}")
  string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," hex "${hex}")
  string(APPEND text "\nconst unsigned char ${name}[] = {\n${hex}0};\n")
endforeach()
file(WRITE ${OUTPUT} "${text}")
