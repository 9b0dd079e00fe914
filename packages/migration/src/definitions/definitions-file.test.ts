import { expect, test } from 'vitest'
import { stateOfFile } from './definitions-file.ts'

test('a mirroring policy with an empty pattern applies to every queue', () => {
  const policies = [{ name: 'ha', pattern: '', definition: { 'ha-mode': 'all' } }]

  const state = stateOfFile({ policies, queues: [{ name: 'orders' }] }, '/')

  expect(state?.queues).toMatchObject([{ name: 'orders', isMirrored: true }])
})
