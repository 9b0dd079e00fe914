import { expect, test } from 'vitest'
import { clearParameter, clusterAfter, setParameter } from '../builders.arbitrary.ts'
import { Partition } from '../merge/partition.arbitrary.ts'
import { resumeCommand, suspendCommand, suspensionOf } from './link-suspension.ts'
import { SHOVEL, UPSTREAM } from './parameters.ts'

const LINK = { component: SHOVEL, vhost: '/', name: 's' }
const SUSPENDED = [suspendCommand(LINK, 'import'), setParameter(SHOVEL, 's')]

test.each([
  ['survives a change of its link', [setParameter(SHOVEL, 's', 2)], 'import'],
  ['survives an upstream of the same name', [setParameter(UPSTREAM, 's'), clearParameter(UPSTREAM, 's')], 'import'],
  ['is deleted with its link', [clearParameter(SHOVEL, 's'), setParameter(SHOVEL, 's')], undefined],
])('a suspension %s (SUSPEND-2)', (_, commands, reason) => {
  expect(suspensionOf(clusterAfter([...SUSPENDED, ...commands]).metadata, LINK)).toBe(reason)
})

test.each([
  ['imported', SUSPENDED],
  ['imported and changed', [...SUSPENDED, setParameter(SHOVEL, 's', 2)]],
  ['deleted and imported again', [setParameter(SHOVEL, 's'), clearParameter(SHOVEL, 's'), ...SUSPENDED]],
])('a link that the losing side has %s is suspended from the moment that it is merged (SUSPEND-1)', (_, commands) => {
  const partition = Partition.after()
  for (const command of commands) partition.lost.do(command)
  const { won } = partition

  const reasons = partition.prepare().proposed.flatMap((command) => {
    won.apply(command)
    return won.metadata.parameter(LINK) === undefined ? [] : [suspensionOf(won.metadata, LINK)]
  })

  expect(new Set(reasons)).toEqual(new Set(['import']))
})

test('a link that the losing side has started stays started', () => {
  const partition = Partition.after(...SUSPENDED)
  partition.lost.do(resumeCommand(LINK))

  partition.merge()

  expect(suspensionOf(partition.won.metadata, LINK)).toBeUndefined()
})

test.each([
  ['winning', 'won', 'lost'],
  ['losing', 'lost', 'won'],
])('a suspended link does not start if the %s side deletes it while the other changes it', (_, deleting, changing) => {
  const partition = Partition.after(...SUSPENDED)
  partition[deleting].do(clearParameter(SHOVEL, 's'))
  partition[changing].do(setParameter(SHOVEL, 's', 2))

  partition.merge()

  const { metadata } = partition.won
  expect(metadata.parameter(LINK) !== undefined).toBe(suspensionOf(metadata, LINK) !== undefined)
})
