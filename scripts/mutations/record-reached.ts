// A Vitest setup file that stores in each test's result the mutations that the test has reached.
import { afterEach, beforeEach } from 'vitest'
import { reached } from './switch.ts'

/** Reached while the file was loaded or in a `beforeAll`. Any later test of the file may depend on that code. */
const shared = new Set<number>()

beforeEach(() => {
  for (const mutation of reached) shared.add(mutation)
})

afterEach(({ task }) => {
  Object.assign(task.meta, { reached: [...new Set([...shared, ...reached])] })
  reached.clear()
})
