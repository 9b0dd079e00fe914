import { useState } from 'preact/hooks'

/**
 * The state of a form in which a field selects the object. The value is the object's `present` one until the user edits
 * it, and an edit never passes to another object. `object` is undefined for an object that does not exist yet.
 */
export function useDraft<Value>(object: string | undefined, present: Value): readonly [Value, (value: Value) => void] {
  const [edit, setEdit] = useState<{ readonly object: string | undefined; readonly value: Value }>()
  return [edit !== undefined && edit.object === object ? edit.value : present, (value) => setEdit({ object, value })]
}
