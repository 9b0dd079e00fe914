import { expect, test } from 'vitest'
import { startLineage } from '../builders.arbitrary.ts'
import { currentCluster, hare, mole } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { arbiterRecord, dueArbiter, tieBreakerRecord, unreachedRecord } from './pair-roles.ts'

const disc = (id, fields = {}) => ({ id, name: `rabbit@${id}`, role: 'disc', running: true, ...fields })
const ram = (id, fields = {}) => disc(id, { role: 'ram', ...fields })
const PAIR = [disc('a'), disc('b')]

test.each([
  ['one disc node', [disc('a'), ram('r')], [], undefined],
  ['three disc nodes', [...PAIR, disc('c')], [], undefined],
  ['a pair', PAIR, [], 'a'],
  ['a chosen tie-breaker', PAIR, [tieBreakerRecord('rabbit@b')], 'b'],
  ['a chosen node that has left', PAIR, [tieBreakerRecord('rabbit@c')], 'a'],
  ['a ram node', [...PAIR, ram('r')], [tieBreakerRecord('rabbit@b')], 'r'],
  ['a recorded witness', [...PAIR, ram('r'), ram('s')], [arbiterRecord('s')], 's'],
  ['a stopped witness', [...PAIR, ram('r', { running: false })], [arbiterRecord('r')], 'a'],
  ['an additional node of a group', [...PAIR, ram('r', { firstNode: 'rabbit@b' })], [], 'a'],
  [
    "a ram node on a disc node's machine",
    [disc('a'), disc('b', { machine: 'm' }), ram('r', { machine: 'm' })],
    [],
    'a',
  ],
])('the arbiter with %s', (_case, members, records, expected) => {
  const parameter = (place) => records.find(({ name }) => name === place.name)
  expect(dueArbiter({ members: () => members, parameter })).toBe(expected)
})

test("a merge carries only the operator's choice", () => {
  const replica = currentCluster([hare, mole])
  const choice = tieBreakerRecord('rabbit@b')
  for (const command of [arbiterRecord(hare), unreachedRecord([mole]), choice]) replica.do(command)
  const merged = replica.metadata.recentDefinitions().map(({ command }) => command)
  expect(merged.filter(({ kind }) => kind === 'setParameter')).toEqual([choice])
})

test('after an exclusive lineage the other node may return, but is no other side', () => {
  const replica = currentCluster([hare, mole])
  replica.do(startLineage(hare, { apart: [{ node: mole, incarnation: 1 }], isExclusive: true }))
  const restored = Metadata.restore(replica.metadata.snapshot())
  expect(restored.member(mole)).toMatchObject({ running: false, mayReturn: true })
  expect(restored.apart).toEqual([])
  expect(restored.hash()).toBe(replica.metadata.hash())
})
