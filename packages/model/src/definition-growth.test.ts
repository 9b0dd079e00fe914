import { longstr } from '@warren/codec'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { bind, currentCluster, declareQueue, hare, table, toQueue, vhost } from './metadata.arbitrary.ts'
import { Metadata } from './metadata.ts'
import { anyCommand } from './schema/command.arbitrary.ts'
import { validateCommand } from './validation/validate-command.ts'

const policy = (definition) => ({
  kind: 'setPolicy',
  vhost,
  name: 'p',
  pattern: '^q',
  applyTo: 'queues',
  priority: 0,
  definition: JSON.stringify(definition),
})
const onNodes = (count) => ({ 'ha-mode': 'nodes', 'ha-params': Array.from({ length: count }, (_, i) => `n@h${i}`) })

test('the running totals equal those of a restored snapshot (DEFINITIONS-1)', async () => {
  await fc.assert(
    fc.property(fc.array(anyCommand, { minLength: 40, maxLength: 120 }), (commands) => {
      const replica = currentCluster([hare])
      for (const command of commands) {
        replica.metadata.growthOf(command) // Must not throw, even for an invalid command.
        if (validateCommand(command).ok) replica.apply(command)
      }
      const totals = replica.metadata.definitionTotals
      const restored = Metadata.restore(replica.metadata.snapshot()).definitionTotals
      expect(totals.byOwner).toEqual(restored.byOwner)
      expect(totals.bytes).toBe(restored.bytes)
    }),
    { numRuns: 40 },
  )
})

test('the growth of a command is what it adds, and repeating it adds nothing', () => {
  const replica = currentCluster([hare])
  const { metadata } = replica
  for (const command of [
    declareQueue('q', { arguments: table({ note: longstr('text') }) }),
    bind('amq.topic', toQueue('q'), 'a.#.b'),
    { kind: 'changeBindings', changes: [bind('amq.topic', toQueue('q'), 'c'), bind('amq.topic', toQueue('q'), 'd')] },
    policy(onNodes(2)),
    policy(onNodes(20)),
    { ...policy({ 'max-length': 1 }), kind: 'setOperatorPolicy' },
    { kind: 'setParameter', component: 'c', vhost, name: 'n', value: '"text"' },
    { kind: 'addUser', name: 'al', passwordHash: '', tags: [] },
    { kind: 'setUserTags', name: 'al', tags: ['management'] },
    { kind: 'setPermissions', user: 'al', vhost, configure: 'a', write: 'b', read: 'c' },
    { kind: 'setTopicPermissions', user: 'al', vhost, exchange: 'amq.topic', write: 'b', read: 'c' },
  ]) {
    const { owner, bytes } = metadata.growthOf(command)
    const before = metadata.definitionTotals.bytesOf(owner)
    replica.do(command)
    expect(metadata.definitionTotals.bytesOf(owner) - before, command.kind).toBe(bytes)
    expect(metadata.growthOf(command), command.kind).toBeUndefined()
  }
})

test('a smaller policy, a limit and a merged definition have no growth', () => {
  const replica = currentCluster([hare])
  replica.do(policy(onNodes(20)))
  for (const command of [
    policy(onNodes(2)),
    { kind: 'setParameter', component: 'vhost-limits', vhost, name: 'limits', value: '{"max-queues":1}' },
    { kind: 'mergeDefinition', command: declareQueue('q'), seen: [], isRecreated: false, side: [] },
  ])
    expect(replica.metadata.growthOf(command), command.kind).toBeUndefined()
})

test('deleting a vhost returns all that it took', () => {
  const replica = currentCluster([hare])
  const before = new Map(replica.metadata.definitionTotals.byOwner)
  replica.do({ kind: 'addVhost', name: 'tenant', description: '', tags: [] })
  replica.declareQueue('q', { vhost: 'tenant' })
  replica.do({ ...policy(onNodes(2)), vhost: 'tenant' })
  replica.do({ kind: 'deleteVhost', name: 'tenant' })
  expect(replica.metadata.definitionTotals.byOwner).toEqual(before)
})
