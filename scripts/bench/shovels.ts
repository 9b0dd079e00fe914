// Measures the throughput of Warren's shovel and RabbitMQ's, with persistent 1 KiB messages between two single nodes.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort, runPerf, startCluster, until } from '@warren/testkit/nodes'
import { RabbitmqNode, rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import { connect } from 'amqplib'
import { readFlags, wholeNumber } from '../command-line.ts'

const USAGE = 'Usage: npm run bench -- shovels [--messages N]'
const BODY_BYTES = 1024
/** This share of the messages is not timed, because a shovel takes a moment to start. */
const FIRST_SHARE = 0.1

const flags = readFlags(USAGE, { messages: { type: 'string', default: '200000' } })
const messages = wholeNumber(flags.messages, { min: 1000, max: 10_000_000, usage: USAGE })

interface Pair {
  readonly name: string
  readonly from: string
  readonly to: string
  define(value: string): Promise<unknown>
  stop(): Promise<unknown>
}

const warren = await measure(await warrenPair())
if (rabbitmqInstalled()) {
  const rabbitmq = await measure(await rabbitmqPair())
  console.log(`Warren carries ${(warren / rabbitmq).toFixed(1)} times as many.`)
}

async function measure(pair: Pair): Promise<number> {
  try {
    const load = ['--consumers', '0', '--messages', String(messages), '--size', String(BODY_BYTES), '--confirm', '2000']
    await runPerf(['--uri', pair.from, '--queue', 'from', '--persistent', '--durable', '--no-delete', ...load]).done
    const client = await connect(pair.to)
    const channel = await client.createChannel()
    await channel.assertQueue('to')
    await pair.define(
      JSON.stringify({ 'src-uri': pair.from, 'src-queue': 'from', 'dest-uri': pair.to, 'dest-queue': 'to' }),
    )
    const has = (count: number) => async (): Promise<boolean> => (await channel.checkQueue('to')).messageCount >= count
    const first = messages * FIRST_SHARE
    await until('the shovel carries', has(first), 60_000)
    const { messageCount } = await channel.checkQueue('to')
    const startedMs = performance.now()
    await until('all have been carried', has(messages), 600_000)
    const rate = ((messages - messageCount) / (performance.now() - startedMs)) * 1000
    console.log(`${pair.name}: ${Math.round(rate).toLocaleString('en')} messages a second`)
    await client.close()
    return rate
  } finally {
    await pair.stop()
  }
}

async function warrenPair(): Promise<Pair> {
  const cluster = await startCluster(2, { joined: false })
  const [from, to] = [cluster.node(1), cluster.node(2)]
  const define = (value: string) => from.mustCtl('set_parameter', 'shovel', 'bench', value)
  return { name: 'Warren', from: from.uri, to: to.uri, define, stop: () => cluster.close() }
}

async function rabbitmqPair(): Promise<Pair> {
  const folder = mkdtempSync(join(tmpdir(), 'shovels-'))
  const make = async (name: string): Promise<RabbitmqNode> => {
    const [amqpPort, distributionPort] = [await freePort(), await freePort()]
    const node = new RabbitmqNode({
      name: `${name}@localhost`,
      amqpPort,
      distributionPort,
      folder: join(folder, name),
      plugins: ['rabbitmq_shovel'],
    })
    await node.start()
    return node
  }
  const [from, to] = [await make('shovel-from'), await make('shovel-to')]
  const define = async (value: string) => from.ctl('set_parameter', 'shovel', 'bench', value)
  const stop = async (): Promise<void> => {
    await Promise.all([from.stop(), to.stop()])
    rmSync(folder, { recursive: true, force: true })
  }
  return { name: `RabbitMQ ${from.release}`, from: from.uri, to: to.uri, define, stop }
}
