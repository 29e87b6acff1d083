# What deployment tools do to the lock.
foreach(name forgotten new_object_unseen old_release_believed)
  mutation(edit_${name} 4000 deploy,resign,crash,watch core --authors)
endforeach()
mutation(edit_empty_after_missing 10000 deploy,watch core --authors)
foreach(name old_token_believed release_by_any_author removed_mark_unseen)
  trace_mutation(edit_${name} election edits)
endforeach()
