add_library(head_examples STATIC head/make_record.c head/make_history.c head/make_members.c)
target_link_libraries(head_examples PUBLIC oc_consensus_core PkgConfig::CMOCKA)

foreach(name state_machine judge_payload member_heads acknowledgements chain_record chain judge_head l1_evidence placement
             safe_mark proposal orders judge_pauses chain_history discard_cost recovery_advice)
  oc_add_unit_test(consensus_${name} SOURCES head/${name}_test.c LIBS head_examples)
endforeach()
oc_add_unit_test(consensus_move_head SOURCES requests/move_head_test.c LIBS oc_consensus_node head_examples)
