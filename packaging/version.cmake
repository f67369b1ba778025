# Writes the header with OC_VERSION, such as v0.3.0+1a2b3c4. Every build runs this:
#
#   cmake -DSOURCE=DIRECTORY -DVERSION=0.3.0 -DOUTPUT=FILE -P version.cmake
#
# The commit comes from the first of these that knows it: the variable OC_COMMIT of the environment, the file that
# git archive fills in, git, and git's files. Only git can tell that tracked files have changed, which adds ".dirty".
cmake_minimum_required(VERSION 3.25)

string(REPEAT "[0-9a-f]" 7 seven_digits)
# Always seven digits: git's own abbreviation grows with the clone, and a release must be reproducible.
set(commit_pattern "^(${seven_digits})[0-9a-f]*$")

function(read_line path ret)
  set(line "")
  if(EXISTS "${path}" AND NOT IS_DIRECTORY "${path}")
    file(STRINGS "${path}" line LIMIT_COUNT 1 ENCODING UTF-8)
  endif()
  set(${ret} "${line}" PARENT_SCOPE)
endfunction()

function(ask_git ret_commit ret_mark)
  # --git-dir keeps git from finding a repository around the sources, and lets root build the checkout of another user.
  # Without optional locks git writes nothing, so root leaves no file there. A hook of git may have set another index.
  unset(ENV{GIT_INDEX_FILE})
  set(git git --no-optional-locks "--git-dir=${SOURCE}/.git" "--work-tree=${SOURCE}")
  execute_process(COMMAND ${git} rev-parse --verify HEAD TIMEOUT 60
                  OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  execute_process(COMMAND ${git} status --porcelain --untracked-files=no TIMEOUT 60 OUTPUT_VARIABLE changes ERROR_QUIET)
  set(${ret_commit} "${commit}" PARENT_SCOPE)
  if(NOT changes STREQUAL "")
    set(${ret_mark} .dirty PARENT_SCOPE)
  endif()
endfunction()

# For machines without git, and for docker build, which gets only the files that .dockerignore lets through.
function(read_git_files ret)
  set(own "${SOURCE}/.git")
  read_line("${own}" link)
  if(link MATCHES "^gitdir: (.+)") # a worktree or a submodule
    cmake_path(ABSOLUTE_PATH CMAKE_MATCH_1 BASE_DIRECTORY "${SOURCE}" OUTPUT_VARIABLE own)
  endif()
  read_line("${own}/commondir" common)
  cmake_path(ABSOLUTE_PATH common BASE_DIRECTORY "${own}")
  read_line("${own}/HEAD" commit)
  if(commit MATCHES "^ref: (.+)")
    set(branch "${CMAKE_MATCH_1}")
    read_line("${common}/${branch}" commit)
    if(commit STREQUAL "" AND EXISTS "${common}/packed-refs")
      file(STRINGS "${common}/packed-refs" lines REGEX " refs/heads/" ENCODING UTF-8)
      foreach(line IN LISTS lines)
        if(line MATCHES "^([0-9a-f]+) (.+)" AND CMAKE_MATCH_2 STREQUAL branch)
          set(commit "${CMAKE_MATCH_1}")
        endif()
      endforeach()
    endif()
  endif()
  set(${ret} "${commit}" PARENT_SCOPE)
endfunction()

set(mark "")
set(commit "$ENV{OC_COMMIT}")
if(commit STREQUAL "")
  read_line("${SOURCE}/packaging/archived-commit" commit)
elseif(NOT commit MATCHES "${commit_pattern}")
  message(FATAL_ERROR "OC_COMMIT=${commit} is no commit: give seven or more digits of what git rev-parse HEAD prints")
endif()
if(NOT commit MATCHES "${commit_pattern}")
  ask_git(commit mark)
endif()
if(NOT commit MATCHES "${commit_pattern}")
  read_git_files(commit)
endif()
if(commit MATCHES "${commit_pattern}")
  set(build "${CMAKE_MATCH_1}${mark}")
else()
  set(build unknown)
endif()
# This leaves an unchanged file alone, so that nothing is compiled again.
file(CONFIGURE OUTPUT "${OUTPUT}" CONTENT "#define OC_VERSION \"v${VERSION}+${build}\"\n")
