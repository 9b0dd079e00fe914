import { present } from '@warren/kernel'
import { expect, test } from 'vitest'
import { clusterAfter } from './builders.arbitrary.ts'
import { declareExchange, declareQueue, type Replica } from './metadata.arbitrary.ts'
import { ofOperator, setPolicy } from './policies/policy.arbitrary.ts'
import type { PolicyPreview } from './policy-preview.ts'
import type { SetOperatorPolicy, SetPolicy } from './schema/command.ts'

const LIMIT = { 'max-length': 5 }

function preview(replica: Replica, command: SetPolicy | SetOperatorPolicy): PolicyPreview {
  const result = replica.metadata.previewPolicy(command)
  if (!result.ok) throw new Error(result.error.kind)
  return result.value
}

test.each([
  ['removes mirrors', setPolicy('own', '^a$', LIMIT), ['a']],
  ['moves to another queue', setPolicy('own', '^b$', { 'ha-mode': 'all' }), ['a', 'b']],
  ['reduces the mirrors', setPolicy('own', '^a$', { 'ha-mode': 'exactly', 'ha-params': 2 }), ['a']],
  ['is outranked by a policy', setPolicy('low', '', LIMIT, { priority: -1 }), ['b']],
  ['replaces an operator policy', ofOperator(setPolicy('cap', '^b$', LIMIT)), ['a', 'b']],
  ['is outranked by an operator policy', ofOperator(setPolicy('d', '', LIMIT)), ['b']],
])('the preview of a policy that %s predicts its effect', (_, command, names) => {
  const replica = clusterAfter([
    setPolicy('own', '^a$', { 'ha-mode': 'all' }),
    ofOperator(setPolicy('cap', '^a$', { expires: 9 })),
    declareQueue('a'),
    declareQueue('b'),
  ])

  const { queues } = preview(replica, command)
  replica.do(command)

  expect(queues.map(({ before }) => before.name)).toEqual(names)
  for (const { before, policyAfter, definitionAfter } of queues) {
    const actual = present(replica.queue(before.name))
    expect(policyAfter?.name).toBe(command.kind === 'setPolicy' ? actual.policy : actual.operatorPolicy)
    expect(definitionAfter).toEqual(replica.metadata.policyDefinitionOf(actual))
  }
})

test('only an ordinary policy concerns exchanges', () => {
  const replica = clusterAfter([declareExchange('x')])
  const command = setPolicy('p', '^x', LIMIT)

  expect(preview(replica, command).exchanges).toMatchObject([{ before: { name: 'x' }, policyAfter: { name: 'p' } }])
  expect(preview(replica, ofOperator(command)).exchanges).toEqual([])
})

test('the rivals are the other policies of the same priority that match the same object', () => {
  const replica = clusterAfter([
    declareQueue('q'),
    declareQueue('r'),
    setPolicy('rival', '^q', LIMIT),
    setPolicy('elsewhere', '^r', LIMIT),
    setPolicy('higher', '^q', LIMIT, { priority: 1 }),
  ])

  expect(preview(replica, setPolicy('p', '^q', LIMIT)).rivals).toMatchObject([{ name: 'rival' }])
})

test('the preview refuses a key that an operator policy cannot have', () => {
  const command = ofOperator(setPolicy('p', '', { 'ha-mode': 'all' }))

  expect(clusterAfter().metadata.previewPolicy(command)).toMatchObject({ error: { kind: 'invalidPolicy' } })
})
