/**
 * Plays a script of the mirror protocol and writes what happens below each command. Lines that begin with `>` are commands and
 * lines with `#` are comments; all other lines are output and are replaced. After each command the cluster runs until it is idle.
 *
 *   nodes a b c                 starts a cluster
 *   declare a [quorum]          declares the queue on a
 *   replicas a b [key=value]    sets a policy that puts the queue on these nodes, with automatic sync unless a key says otherwise
 *   transfer b                  transfers the leadership        sync a      sync_queue at the leader a
 *   publish a m1 [transient]    publishes through a             get a       takes a message through a
 *   hold a>b, release a>b       delays the batches from a to b  step a>b    delivers the next held batch
 *   break a b, connect a b      ends the session, losing the held batches; starts a new session
 *   hold-disk a, release-disk a delays writes and syncs         lag a, catch-up a    delays a's view of the metadata
 *   lose-quorum, regain-quorum  makes proposals time out        wait 500    lets that many milliseconds pass
 *   crash a                     cuts the power                  down a      declares a down in the metadata
 *   start a                     restarts a                      announce a  commits a's new incarnation
 *   status                      lists what each node holds
 */
import { assert, type NodeId, present } from '@warren/kernel'
import { ScriptedCluster } from './scripted-cluster.ts'

type Player = (script: ScriptedCluster, a: NodeId, b: NodeId, words: readonly string[]) => unknown

const COMMANDS: Readonly<Record<string, Player>> = {
  declare: (script, leader, type) => script.declare(leader, { 'x-queue-type': type === '' ? 'classic' : type }),
  replicas: (script, _a, _b, words) => {
    const nodes = words.filter((word) => !word.includes('=')).map((name) => `rabbit@${name}`)
    const keys = words.filter((word) => word.includes('=')).map((word) => word.split('='))
    script.setPolicy({
      'ha-mode': 'nodes',
      'ha-params': nodes,
      'ha-sync-mode': 'automatic',
      ...Object.fromEntries(keys),
    })
  },
  transfer: (script, to) => script.commit({ kind: 'transferLeader', uid: script.record.uid, to }),
  sync: ({ cluster, record }, leader) => cluster.node(leader).directory.localQueue(record.uid)?.mirrors?.sync(),
  publish: (script, node, text, words) => script.publish(node, text, !words.includes('transient')),
  get: (script, node) => script.get(node),
  hold: (script, from, to) => script.hold(from, to),
  release: (script, from, to) => script.release(from, to),
  step: (script, from, to) => script.step(from, to),
  break: ({ cluster }, a, b) => cluster.network.break(a, b),
  connect: (script, a, b) => script.connect(a, b),
  'hold-disk': (script, node) => script.holdDisk(node),
  'release-disk': (script, node) => script.releaseDisk(node),
  lag: ({ cluster }, node) => Object.assign(cluster.node(node).metadata, { isLagging: true }),
  'catch-up': ({ cluster }, node) => Object.assign(cluster.node(node).metadata, { isLagging: false }),
  'lose-quorum': ({ cluster }) => Object.assign(cluster.shared, { isUnavailable: true }),
  'regain-quorum': ({ cluster }) => Object.assign(cluster.shared, { isUnavailable: false }),
  wait: (script, ms) => script.wait(Number(ms)),
  crash: (script, node) => script.crash(node),
  down: (script, node) => script.commit({ kind: 'nodeDown', node, incarnation: script.cluster.node(node).incarnation }),
  start: (script, node) => script.start(node),
  announce: ({ cluster }, node) => cluster.shared.announce(node),
  status: (script) => script.status(),
}

export async function playTranscript(text: string): Promise<string> {
  const lines: string[] = []
  let script: ScriptedCluster | undefined
  for (const line of text.split('\n')) {
    if (line.startsWith('#') || line.startsWith('>') || line === '') lines.push(line)
    if (!line.startsWith('>')) continue
    const [verb = '', ...words] = line
      .slice(1)
      .trim()
      .split(/[\s>]+/)
    if (verb === 'nodes') {
      script = await ScriptedCluster.open(words as NodeId[])
      continue
    }
    assert(script !== undefined, 'a script begins with nodes')
    const [a = '', b = ''] = words
    await present(COMMANDS[verb], `${verb} is a command`)(script, a as NodeId, b as NodeId, words)
    await script.cluster.quiet()
    lines.push(...script.lines.splice(0))
  }
  return lines.join('\n')
}
