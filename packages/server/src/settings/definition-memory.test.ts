import { longstr } from '@warren/codec'
import { NodeMemory } from '@warren/resources'
import { expect, test } from 'vitest'
import { bind, currentCluster, declareQueue, hare, toQueue } from '../../../model/src/metadata.arbitrary.ts'
import { DefinitionMemory, definitionMemoryFilter } from './definition-memory.ts'

const SHARE_BYTES = 1_000_000
const SELECTOR = { name: 'x-jms-selector', value: longstr(`shop IN (${"'north', ".repeat(50)}'south')`) }
const timers = { soon: (run) => run() }
const inTenant = (command) => ({ ...command, vhost: 'tenant' })
const policy = (name, nodes) => ({
  kind: 'setPolicy',
  vhost: 'tenant',
  name,
  pattern: '^none$',
  applyTo: 'queues',
  priority: 0,
  definition: JSON.stringify({ 'ha-mode': 'nodes', 'ha-params': Array.from({ length: nodes }, (_, i) => `n@h${i}`) }),
})

function node({ isHeapFull = false } = {}) {
  const replica = currentCluster([hare])
  replica.do({ kind: 'addVhost', name: 'tenant', description: '', tags: [] })
  replica.do(inTenant(declareQueue('events')))
  const nodeMemory = new NodeMemory(timers)
  nodeMemory.setLimit('definition', SHARE_BYTES)
  const memory = new DefinitionMemory({
    account: nodeMemory.open(),
    metadata: { current: replica.metadata },
    isHeapFull: () => isHeapFull,
  })
  const filter = definitionMemoryFilter(() => memory, timers)
  const pending = []
  /** Returns the text of the refusal, if any. The proposal stays pending until `applyAll`. */
  const propose = (command) => {
    let text: string | undefined
    const next = (proposed, done) => pending.push(() => done(replica.apply(proposed).outcome))
    filter(command, (outcome) => (text = outcome.error?.text), { metadata: replica.metadata, propose: next })
    return text
  }
  const applyAll = () => {
    for (const apply of pending.splice(0)) apply()
  }
  const fill = (commandOf) => {
    for (let i = 0; i < 5_000; i += 1) {
      const refusal = propose(commandOf(i))
      if (refusal !== undefined) return refusal
    }
    return undefined
  }
  return { replica, memory, nodeMemory, share: nodeMemory.shares.definition, propose, applyAll, fill }
}

test.each([
  ['queues', (i) => inTenant(declareQueue(`q${i}`))],
  ['queues with selectors', (i) => inTenant({ ...declareQueue(`q${i}`), arguments: [SELECTOR] })],
  ['topic bindings', (i) => inTenant(bind('amq.topic', toQueue('events'), `${i}`.padEnd(255, '.')))],
  ['policies', (i) => policy(`p${i}`, 1_000)],
  ['operator policies', (i) => ({ ...policy(`p${i}`, 1), kind: 'setOperatorPolicy', definition: '{"max-length":1}' })],
  [
    'parameters',
    (i) => inTenant({ kind: 'setParameter', component: 'c', name: `p${i}`, value: `"${'x'.repeat(9_000)}"` }),
  ],
])(
  'pipelined %s stop at the share, and another vhost and the administrator continue (DEFINITIONS-2)',
  (_, commandOf) => {
    const { replica, share, propose, applyAll, fill } = node()
    expect(fill(commandOf)).toContain(`in vhost 'tenant': the memory for definitions (${SHARE_BYTES} bytes) is used up`)
    applyAll()
    expect(share.bytes).toBe(replica.metadata.definitionTotals.bytes)
    expect(share.bytes).toBeLessThan(SHARE_BYTES * 1.05)

    expect(propose(declareQueue('modest'))).toBeUndefined()
    expect(propose({ kind: 'addUser', name: 'al', passwordHash: '', tags: [] })).toBeUndefined()
  },
)

test('definitions from other nodes are charged beyond the share, and can be repeated, shrunk and deleted (DEFINITIONS-3)', () => {
  const { replica, memory, share, propose, applyAll } = node()
  replica.do(policy('large', 40_000))
  memory.updateAll()
  expect(share.bytes).toBeGreaterThan(2 * SHARE_BYTES)
  expect(propose(inTenant(declareQueue('new')))).toMatch(/^cannot declare queue 'new' in vhost 'tenant'/)
  expect(propose(declareQueue('modest')), 'another vhost has its reserve').toBeUndefined()

  for (const command of [inTenant(declareQueue('events')), policy('large', 40_000), policy('large', 30_000)])
    expect(propose(command), command.kind).toBeUndefined()
  expect(propose({ kind: 'clearPolicy', vhost: 'tenant', name: 'large' })).toBeUndefined()
  applyAll()
  expect(propose(inTenant(declareQueue('new')))).toBeUndefined()
})

test('the state for remote queues refuses a definition only once its own share is used up (DEFINITIONS-5)', () => {
  const { nodeMemory, propose } = node()
  nodeMemory.setLimit('remote', 2 * SHARE_BYTES)
  const lease = nodeMemory.vhost('tenant').account.lease('remote')
  lease.resizeAdmitted(SHARE_BYTES)
  expect(propose(inTenant(declareQueue('first')))).toBeUndefined()

  lease.resizeAdmitted(2 * SHARE_BYTES)
  expect(propose(inTenant(declareQueue('second')))).toContain('the memory for queues on other nodes')
  expect(propose(declareQueue('modest')), 'another vhost').toBeUndefined()
})

test('a failed proposal and a deleted vhost leave no charge', () => {
  const { replica, memory, share, propose, applyAll } = node()
  propose(inTenant(bind('amq.topic', toQueue('missing'))))
  propose({ ...declareQueue('q'), vhost: 'missing' })
  propose({ kind: 'deleteVhost', name: 'tenant' })
  applyAll()
  memory.updateAll()
  expect(share.bytes).toBe(replica.metadata.definitionTotals.bytes)
})

test('a full heap refuses a new definition only after the start (DEFINITIONS-4)', () => {
  const { memory, propose } = node({ isHeapFull: true })
  memory.isStarting = true
  expect(propose(declareQueue('configured'))).toBeUndefined()

  memory.isStarting = false
  expect(propose(declareQueue('new'))).toContain("a node's memory is used up")
})
