// Plays a script on a cluster: the definitions, the steps around the fault, and the audit.
import { declareQueue } from '../clients/amqp.ts'
import type { VirtualCluster } from '../machine/virtual-cluster.ts'
import { sleep } from '../machine/virtual-time.ts'
import type { Outcome } from '../outcome.ts'
import { type Limit, LOCK_QUEUE, type Phase, type Script, type Wait } from '../script.ts'
import { audit, recordConnections, waitUntilQuiet } from './audit.ts'
import { recordProgress } from './message-facts.ts'
import { RETRY_MS_MAX } from './recovering-client.ts'
import { ScriptClients } from './script-clients.ts'
import { type Note, withChannel } from './session.ts'
import type { Story } from './story.ts'
import { beginWait } from './waits.ts'

/** The times at which the phases begin, from the start of the fault. */
const PHASE_STARTS_MS = [
  ['undetected', 100],
  ['detected', 9_000],
  ['prolonged', 18_000],
] as const
/** All steps of a phase fit in the shortest fault. */
const STEP_MS = 100
/** Each run shifts the fault against the nodes' periodic work by up to this time. */
const SHIFT_MS_MAX = 2_500
const EXTENSION_MS_MAX = 500
/** For a client's failed attempt and its next one. */
const RECOVERY_MS = 2 * RETRY_MS_MAX + 1_000
/** For the nodes to apply a limit, and to exchange their totals. */
const LIMIT_MS = 3_000

export async function playScript(script: Script, cluster: VirtualCluster, note: Note): Promise<Outcome['facts']> {
  const { fault, limit, steps } = script
  await cluster.form(script.nodes, script.nodesPerMachine)
  await define(script, cluster, note)
  const clients = new ScriptClients(cluster, note)
  cluster.onReplaced((name) => clients.facts.set(`replacement of ${name}`, { kind: 'replaced', name, value: 'yes' }))
  const stories = new Map<Wait, Story>()
  for (const wait of script.waits) stories.set(wait, await beginWait(wait, cluster, note))
  const play = async (phase: Phase): Promise<void> => {
    for (const [wait, story] of stories) if (wait.phase === phase) void story.during()
    for (const [index, step] of steps.entries()) {
      if (step.phase !== phase) continue
      note(`step ${index}:`, step.kind, 'client' in step ? step.client.name : '')
      void clients.perform(step, `step ${index}`)
      await sleep(STEP_MS)
      if (phase !== 'before' && phase !== 'after') continue
      // Without a disturbance, a step has its whole effect before the next one.
      const disconnects = step.kind === 'revoke' || (step.kind === 'request' && step.request === 'delete')
      if (disconnects || step.kind === 'reconnect') await sleep(disconnects ? RECOVERY_MS : RETRY_MS_MAX + STEP_MS)
      await waitUntilQuiet(clients.workers, STEP_MS)
    }
  }

  await play('before')
  if (limit !== undefined) await setLimit(cluster, limit, true)
  await sleep(500 + Math.random() * SHIFT_MS_MAX)
  const sessions = new Map([...clients.recovering].map(([client, { current }]) => [client, current]))

  note('the disturbance begins')
  const startMs = Date.now()
  const endFault = fault && cluster.inject(fault, script.seconds)
  for (const [phase, atMs] of PHASE_STARTS_MS) {
    if (atMs > script.seconds * 1000) break
    await sleep(startMs + atMs - Date.now())
    await play(phase)
  }
  await sleep(startMs + script.seconds * 1000 + Math.random() * EXTENSION_MS_MAX - Date.now())
  note('the disturbance ends')
  recordProgress(script, clients)
  endFault?.()
  await cluster.serving()
  const endings = Array.from(stories, async ([wait, story]) =>
    clients.facts.set(`end of the wait ${wait.kind}`, { kind: 'wait', wait, value: await story.after() }),
  )
  if (fault !== undefined) await sleep(RECOVERY_MS)
  if (limit !== undefined) await setLimit(cluster, limit, false)
  await waitUntilQuiet(clients.workers, RETRY_MS_MAX)
  recordConnections(script, clients, sessions)
  await Promise.all(endings)

  await play('after')
  note('the audit begins')
  await audit(script, clients, note)
  return clients.facts
}

async function define({ queues }: Script, cluster: VirtualCluster, note: Note): Promise<void> {
  await cluster.propose('addUser', { name: 'contractor', passwordHash: 'none', tags: [] })
  await cluster.propose('setPermissions', { user: 'contractor', vhost: '/', configure: '.*', write: '.*', read: '.*' })
  const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
  await cluster.propose('setPolicy', {
    vhost: '/',
    name: 'ha',
    pattern: '^mirrored',
    applyTo: 'queues',
    definition,
    priority: 0,
  })
  await withChannel(LOCK_QUEUE.node, note, async (channel) => {
    for (const name of [LOCK_QUEUE.name, ...queues.flatMap((queue) => queue.deadLetterQueue ?? [])])
      await channel.assertQueue(name)
  })
  for (const queue of queues) await withChannel(queue.node, note, (channel) => declareQueue(channel, queue))
}

async function setLimit(cluster: VirtualCluster, limit: Limit, isOn: boolean): Promise<void> {
  const parameter = { component: 'vhost-limits', vhost: '/', name: 'limits' }
  if (limit.kind === 'alarm') cluster.setAlarm(isOn)
  else if (isOn)
    await cluster.propose('setParameter', { ...parameter, value: JSON.stringify({ [limit.kind]: limit.value }) })
  else await cluster.propose('clearParameter', parameter)
  await sleep(LIMIT_MS)
}
