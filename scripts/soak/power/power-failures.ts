// Power failures of a machine with four nodes, under confirmed load. Unlike a kill, each discards the unsynced data.
import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { RestartLedger } from '@warren/fakes/ledger'
import { present, SeededRandom } from '@warren/kernel'
import { ConfirmedLoad, drain, open } from '@warren/testkit/clients'
import { Volume } from '@warren/testkit/hardware'
import {
  childProcessIds,
  freePort,
  freePortRange,
  LocalNode,
  type LocalNodeOptions,
  until,
} from '@warren/testkit/nodes'

const NODES = 4
const SHRINK_MS = 90_000

interface Queue {
  readonly load: ConfirmedLoad
  readonly ledger: RestartLedger
}

/** The last failure follows a restart with two nodes, which makes the group move queues. */
export async function failPower({ count, seed }: { readonly count: number; readonly seed: number }): Promise<void> {
  const random = new SeededRandom(seed)
  const { volume, options } = await createMachine()
  let node = await start(options)
  const queues = await declareQueues(node)

  let discarded = 0
  for (let round = 1; round <= count; round += 1) {
    const shrinks = round === count
    if (shrinks) {
      await node.stop()
      node = await start({ ...options, nodesPerMachine: 2 })
    }
    await Promise.all(queues.map(({ load }) => load.start(node.uri)))
    if (!shrinks) await Promise.all(queues.map(({ load }) => load.flows(10)))
    await sleep(random.next() * 1000)
    if (await cutPower(node, volume, round)) discarded += 1
    for (const { load } of queues) await load.stop()

    node = await start(node.options)
    const hasShrunk = (): boolean => readdirSync(join(options.folder, 'node-group')).join() === '2'
    if (shrinks) await until('the surplus nodes are removed', hasShrunk, SHRINK_MS)
    for (const { load, ledger } of queues) {
      const ackCount = Math.floor(Math.max(0, load.confirmed.size - ledger.gone.size) * random.next())
      const { numbers } = await drain(node.uri, load.queue, ackCount)
      ledger.check(numbers, load.confirmed)
      for (const number of numbers.slice(0, ackCount)) ledger.unsure.add(number)
    }
  }
  await node.stop()

  assert(discarded > 0, 'no power failure has discarded unsynced data')
  const confirmed = queues.reduce((sum, { load }) => sum + load.confirmed.size, 0)
  console.log(
    `seed ${seed}: ${count} power failures, ${discarded} with discarded data; ${confirmed} messages confirmed, none lost`,
  )
}

async function createMachine(): Promise<{ volume: Volume; options: LocalNodeOptions }> {
  const parent = mkdtempSync(join(tmpdir(), 'warren-power-'))
  const ports = { amqpPort: await freePort(), clusterPort: await freePortRange(NODES) }
  const files = { folder: join(parent, 'data'), cookieFile: join(parent, 'cookie') }
  const options = { name: 'rabbit@localhost', nodesPerMachine: NODES, ...ports, ...files }
  const volume = new Volume(parent)
  process.once('exit', (code) => {
    if (code !== 0) console.error(new LocalNode(options).logTail(40))
    volume.detach()
    rmSync(parent, { recursive: true, force: true })
  })
  symlinkSync(volume.path, files.folder) // The log stays outside the volume.
  return { volume, options }
}

async function start(options: LocalNodeOptions): Promise<LocalNode> {
  const node = new LocalNode(options)
  node.start()
  await node.ready()
  return node
}

/** Each node leads one queue of each type. */
async function declareQueues(node: LocalNode): Promise<readonly Queue[]> {
  const connection = await open(node.uri)
  const channel = await connection.createChannel()
  const queues: Queue[] = []
  for (const type of ['classic', 'quorum']) {
    for (let number = 1; number <= NODES; number += 1) {
      const { queue } = await channel.assertQueue(`${type}.${number}`, {
        arguments: { 'x-queue-type': type, ...(type === 'quorum' && { 'x-delivery-limit': -1 }) },
      })
      queues.push({ load: new ConfirmedLoad(queue, { perSecondMax: 500 }), ledger: new RestartLedger(queue) })
    }
  }
  await connection.close()
  return queues
}

/** Returns true if a file that was not synced has lost its content. */
async function cutPower(node: LocalNode, volume: Volume, round: number): Promise<boolean> {
  const unsynced = join(volume.path, `unsynced-${round}`)
  writeFileSync(unsynced, 'content')
  const first = present(node.processId, 'the machine runs')
  process.kill(first, 'SIGSTOP') // It can then neither react to the end of its children, nor reap one.
  for (const pid of childProcessIds(first)) process.kill(pid, 'SIGKILL')
  await node.kill()
  await volume.losePower()
  return (statSync(unsynced, { throwIfNoEntry: false })?.size ?? 0) === 0
}
