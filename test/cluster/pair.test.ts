// Each row of the table of one and two disc nodes in network-partitions.md, on real nodes with default settings.
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { withChannel } from '@warren/testkit/embedded'
import { NetworkCluster, skipWithoutNamespaces } from '@warren/testkit/network'
import { type LocalNode, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { expect, onTestFinished, type TestContext, test } from 'vitest'

const WAIT_MS = 90_000
const LONG = { timeout: 900_000 }
const QUEUE = 'mirrored'
const ATTEMPT_MS = 3000
/** Longer than the failure detection time and a takeover. */
const UNDISTURBED_MS = 7000

class Pair {
  readonly cluster: NetworkCluster
  readonly #confirmed: string[] = []
  #serial = 0

  private constructor(cluster: NetworkCluster) {
    this.cluster = cluster
  }

  static async start(context: TestContext, count: number, ramNodes: readonly number[] = []): Promise<Pair> {
    skipWithoutNamespaces(context)
    const cluster = await NetworkCluster.start({ count, ramNodes })
    onTestFinished(() => cluster.close())
    await cluster.node(1).mustCtl('set_policy', 'ha', QUEUE, '{"ha-mode":"all"}')
    await withChannel({ url: cluster.node(1).uri }, (channel) => channel.assertQueue(QUEUE))
    const pair = new Pair(cluster)
    await pair.whole()
    return pair
  }

  /** Waits until all nodes serve and have the queue in sync. */
  async whole(): Promise<void> {
    const { cluster } = this
    await cluster.allRunning(WAIT_MS)
    const isInSync = async (): Promise<boolean> => {
      const { stdout } = await cluster.node(1).ctl('list_queues', 'synchronised_slave_pids', '--silent')
      return stdout.split('rabbit@').length === cluster.nodes.length
    }
    await until('the mirrors are in sync', isInSync, WAIT_MS)
    for (const node of cluster.nodes) await this.serves(node)
  }

  async setTieBreaker({ name }: LocalNode): Promise<void> {
    await this.cluster.node(1).mustCtl('set_tie_breaker', name)
    await this.shows(this.cluster.node(2), `Tie-breaker: ${name}`)
  }

  shows(node: LocalNode, text: string): Promise<void> {
    const isShown = async () =>
      Object.values(await node.ctl('cluster_status'))
        .join()
        .includes(text)
    return until(`${node.name} shows: ${text}`, isShown, WAIT_MS)
  }

  /** Waits until the node confirms a persistent message, which it cannot while it waits for a mirror. */
  serves(node: LocalNode): Promise<void> {
    const publish = async (): Promise<boolean> => {
      this.#serial += 1
      const id = String(this.#serial)
      const connection = (await connect(node.uri)).on('error', () => undefined)
      const channel = (await connection.createConfirmChannel()).on('error', () => undefined)
      channel.sendToQueue(QUEUE, Buffer.from(id), { persistent: true })
      await channel.waitForConfirms()
      this.#confirmed.push(id)
      await connection.close()
      return true
    }
    const attempt = () => Promise.race([publish().catch(() => false), sleep(ATTEMPT_MS, false)])
    return until(`${node.name} serves`, attempt, WAIT_MS)
  }

  async firewall(kind: 'drop' | 'reject' | 'none', number = 0): Promise<void> {
    const { namespaces } = this.cluster
    const isCut = (from: number, to: number): boolean => from === number || to === number
    await namespaces.setLoss((from, to) => kind === 'drop' && isCut(from, to))
    namespaces.setRejection((from, to) => kind === 'reject' && isCut(from, to))
  }

  async expectAllMessages(node: LocalNode): Promise<void> {
    const stored: string[] = []
    await withChannel({ url: node.uri }, async (channel) => {
      for (let message = await channel.get(QUEUE); message !== false; message = await channel.get(QUEUE))
        stored.push(String(message.content))
    })
    expect(stored.filter((id) => this.#confirmed.includes(id)).sort()).toEqual(this.#confirmed.toSorted())
  }
}

function isRefusing({ uri }: LocalNode): Promise<boolean> {
  const refused = connect(uri).then(
    (connection) =>
      connection
        .on('error', () => undefined)
        .close()
        .then(
          () => false,
          () => false,
        ),
    () => true,
  )
  return Promise.race([refused, sleep(ATTEMPT_MS, false)])
}

async function staysPaused(node: LocalNode): Promise<void> {
  await until(`${node.name} pauses`, () => isRefusing(node), WAIT_MS)
  await sleep(UNDISTURBED_MS)
  expect(await isRefusing(node), `${node.name} still refuses clients`).toBe(true)
}

function countInLog({ logFile }: LocalNode, text: string): number {
  return readFileSync(logFile, 'utf8').split(text).length - 1
}

test.for([1, 2])(
  'when the tie-breaker %i stops or is killed, the other node continues',
  LONG,
  async (number, context) => {
    const pair = await Pair.start(context, 2)
    const { cluster } = pair
    const [victim, survivor] = [cluster.node(number), cluster.node(3 - number)]
    await pair.setTieBreaker(victim)

    await victim.mustCtl('stop_app')
    await pair.serves(survivor)
    await victim.mustCtl('start_app')
    await pair.whole()

    await victim.kill()
    await pair.serves(survivor)

    // The node that continued alone starts alone, and the other one waits for it.
    await survivor.kill()
    await pair.firewall('drop', number)
    for (const node of [victim, survivor]) node.start()
    await pair.serves(survivor)
    await until('the command is logged', () => countInLog(victim, `ctl -n ${victim.name} force_boot`) > 0, WAIT_MS)
    expect(await isRefusing(victim)).toBe(true)
    await pair.firewall('none')
    await pair.whole()

    cluster.namespaces.destroy(number)
    await pair.serves(survivor)
    expect(countInLog(survivor, 'it has exited')).toBe(2)
    expect(countInLog(survivor, 'node paused')).toBe(0)
    await pair.expectAllMessages(survivor)
  },
)

test.for([1, 2])('without a witness, only the tie-breaker %i continues by itself', LONG, async (number, context) => {
  const pair = await Pair.start(context, 2)
  const { cluster } = pair
  const [tieBreaker, other] = [cluster.node(number), cluster.node(3 - number)]
  await pair.setTieBreaker(tieBreaker)
  expect(await other.mustCtl('list_findings')).toContain('no_witness')

  for (const kind of ['drop', 'reject'] as const) {
    await pair.firewall(kind, number)
    await pair.serves(tieBreaker)
    await staysPaused(other)
    await pair.firewall('none')
    await pair.whole()
  }

  other.signal('SIGSTOP')
  await pair.serves(tieBreaker)
  other.signal('SIGCONT')
  await pair.whole()
  expect(countInLog(tieBreaker, 'node paused')).toBe(0)

  // The tie-breaker loses power.
  await cluster.unplug(number)
  await tieBreaker.kill()
  await staysPaused(other)
  const command = `ctl -n ${other.name} force_boot`
  await pair.shows(other, command)
  expect(countInLog(other, command)).toBeGreaterThan(0)
  const starts = countInLog(other, 'application started')
  await other.mustCtl('force_boot')
  await pair.serves(other)
  expect(countInLog(other, 'application started'), 'no restart').toBe(starts)

  await cluster.plug(number)
  tieBreaker.start()
  await pair.whole()
  await pair.expectAllMessages(tieBreaker)
})

test.for([1, 2])('with a witness, the other disc node continues when node %i fails', LONG, async (number, context) => {
  const pair = await Pair.start(context, 3, [3])
  const { cluster } = pair
  const [victim, survivor, witness] = [cluster.node(number), cluster.node(3 - number), cluster.node(3)]
  const continues = async (): Promise<void> => {
    await pair.serves(survivor)
    await pair.serves(witness)
  }
  const recovers = async (): Promise<void> => {
    await pair.whole()
    await pair.shows(survivor, `Witness: ${witness.name}`)
  }
  await recovers()

  for (const kind of ['drop', 'reject'] as const) {
    await pair.firewall(kind, number)
    await continues()
    await staysPaused(victim)
    await pair.firewall('none')
    await recovers()
  }

  victim.signal('SIGSTOP')
  await continues()
  victim.signal('SIGCONT')
  await recovers()

  await cluster.unplug(number)
  await victim.kill()
  await continues()
  expect(countInLog(survivor, 'the witness agrees')).toBe(4)
  await pair.expectAllMessages(survivor)
})

test(
  'the ram node of a sole disc node pauses when it is cut off, and continues after an exit',
  LONG,
  async (context) => {
    const pair = await Pair.start(context, 2, [2])
    const [disc, ram] = pair.cluster.nodes
    for (const kind of ['drop', 'reject'] as const) {
      await pair.firewall(kind, 2)
      await pair.serves(disc)
      await staysPaused(ram)
      await pair.firewall('none')
      await pair.whole()
    }

    await disc.mustCtl('add_user', 'former', 'a good password')
    await disc.kill()
    await sleep(UNDISTURBED_MS)
    expect(await isRefusing(ram)).toBe(false)

    await pair.firewall('drop', 2)
    disc.start()
    await disc.ready()
    const { exitCode, stderr } = await disc.ctl('delete_user', 'former')
    expect(exitCode).not.toBe(0)
    expect(stderr).toContain(`${ram.name} may still serve clients`)
  },
)
