set_property(DIRECTORY PROPERTY LABELS simulators)
foreach(model l1_evidence evidence_age undo_rewind failed_commit late_acknowledgement)
    add_test(NAME model.${model} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${model})
endforeach()
add_test(NAME model.votes COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/votes --quick)
set_tests_properties(model.l1_evidence model.evidence_age model.undo_rewind model.failed_commit
                     model.late_acknowledgement model.votes PROPERTIES TIMEOUT 3600 COST 10)
