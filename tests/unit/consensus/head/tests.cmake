foreach(name payload_window judge_payload member_heads acknowledgements)
  oc_add_unit_test(consensus_${name} SOURCES head/${name}_test.c head/make_record.c LIBS oc_consensus_core)
endforeach()
