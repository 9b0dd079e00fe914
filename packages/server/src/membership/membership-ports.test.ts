import { fail, ok, SILENT_LOG } from '@warren/kernel'
import { expect, test } from 'vitest'
import { joinWithRetries } from './membership-ports.ts'

test.each([
  ['waits for a seed that is starting', { kind: 'remoteNotRunning' }, 60_000, true],
  ['gives up at its deadline', { kind: 'remoteNotRunning' }, 0, false],
  ['does not repeat a refusal', { kind: 'inconsistentCluster' }, 60_000, false],
])('a join %s', async (_, refusal, joinPatienceMs, isJoined) => {
  const outcomes = [fail(refusal), ok('joined')]
  const membership = { join: async () => outcomes.shift() }
  const joined = await joinWithRetries(membership, { seed: 'a@b', role: 'disc' }, { log: SILENT_LOG, joinPatienceMs })
  expect(joined.ok).toBe(isJoined)
})
