import { expect, test } from 'vitest'
import { scriptedDependencies } from '../../test-support/scripted-dependencies.ts'
import { obstacleText } from '../interfaces/status.ts'
import { withKnownCause } from './lag-causes.ts'

const COPYING = { kind: 'catchingUp', queues: 2 }
const UNREACHABLE = { kind: 'standbyUnreachable', nodes: ['s'] }

test.each([
  [{ alarms: ['disk', 'diskFull'] }, COPYING, /cannot store messages: disk alarm on s$/, 5],
  [{ alarms: ['disk'] }, { kind: 'queuesDown', queues: 1 }, /queues are down/, 5],
  [{}, COPYING, /catching up/, 5],
  [{ mismatch: 'unauthenticated' }, UNREACHABLE, /Erlang cookies .*: s$/, 5],
  [{ mismatch: 'diverged' }, UNREACHABLE, /restored from an older copy: s$/, undefined],
])('a standby node with %j explains the obstacle %j as %s', ({ alarms = [], mismatch }, obstacle, text, ageMs) => {
  const dependencies = scriptedDependencies()
  dependencies.standbys[0].site = 'west'
  Object.assign(dependencies.cluster, { vitals: () => ({ alarms }), mismatch: () => mismatch })
  const lag = withKnownCause({ ageMs: 5, obstacle }, dependencies)

  expect(obstacleText(lag.obstacle)).toMatch(text)
  expect(lag.ageMs).toBe(ageMs)
})
