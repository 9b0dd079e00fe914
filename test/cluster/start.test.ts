// `npm start`, as a newcomer has it.
import { execFile, spawn } from 'node:child_process'
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { freePortRange, portTaken, programFile, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { beforeEach, expect, onTestFailed, onTestFinished, test } from 'vitest'

const START = resolve(import.meta.dirname, '../../scripts/start.ts')
/** Longer than the scripts wait for anything. */
const LEFT_ALONE_MS = 65_000
const RUNS = 'The cluster is running.'

/** What is on a machine of its own. */
let machine = ''
beforeEach(() => {
  machine = mkdtempSync(join(tmpdir(), 'warren-start-'))
  // These hooks run in reverse order, so the nodes have stopped by then.
  onTestFinished(({ task }) => {
    const logs = task.result?.state === 'fail' ? globSync(join(machine, '*/*.log')) : []
    for (const file of logs) console.error(`${file}:\n${readFileSync(file, 'utf8')}`)
    rmSync(machine, { recursive: true, force: true })
  })
})

const threePorts = async () => String(await freePortRange(3))
/** Includes the three metrics ports, which begin 20 above the first HTTP port. */
const httpPorts = async () => String(await freePortRange(23))

/** In the clone `clone`; `settings` are those after WARREN_START_. */
function npmStart(clone: string, settings: Readonly<Record<string, string>>) {
  const env = Object.entries({ FOLDER: join(machine, clone), ...settings }).map(([name, value]) => {
    return [`WARREN_START_${name}`, value] as const
  })
  const child = spawn(process.execPath, [START], {
    env: { ...process.env, TMPDIR: machine, ...Object.fromEntries(env) },
  })
  const exit = new Promise<number | null>((done) => child.once('close', done))
  onTestFinished(async () => {
    child.kill('SIGTERM')
    await exit // Its nodes write into the folder until then.
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk: Buffer) => {
      output += chunk.toString()
    })
  }
  onTestFailed(() => console.error(`The output of npm start in clone ${clone}:\n${output}`))
  return { child, exit, output: () => output }
}

/** Returns the length of the queue afterwards. */
async function publishOne(port: number): Promise<number> {
  const connection = await connect(`amqp://127.0.0.1:${port}`)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('orders')
  channel.sendToQueue('orders', Buffer.from('order'), { persistent: true })
  await channel.waitForConfirms()
  const { messageCount } = await channel.checkQueue('orders')
  await connection.close()
  return messageCount
}

test('three nodes are one cluster, and go on until they are interrupted', async () => {
  const amqpPort = await threePorts()
  const { child, exit, output } = npmStart('one', {
    AMQP_PORT: amqpPort,
    CLUSTER_PORT: await threePorts(),
    HTTP_PORT: await httpPorts(),
  })
  const lastPort = Number(amqpPort) + 2
  await until('the last node listens', () => portTaken(lastPort), 60_000)
  expect(await publishOne(lastPort)).toBe(1)
  await until('the cluster runs', () => output().includes(RUNS), 60_000)
  expect(await publishOne(Number(amqpPort)), 'the earliest message is in the cluster').toBe(2)

  await sleep(LEFT_ALONE_MS)
  expect(child.exitCode, output()).toBeNull()
  child.kill('SIGINT')
  expect(await exit, output()).toBe(0)
  expect(output()).toContain('All nodes have stopped.')
})

test('a second clone is told what to do; the first one finds its data again at other ports', async () => {
  const first = npmStart('one', { AMQP_PORT: await threePorts(), HTTP_PORT: await httpPorts() })
  await until('the cluster runs', () => first.output().includes(RUNS), 60_000)
  const second = npmStart('two', { AMQP_PORT: await threePorts(), HTTP_PORT: await httpPorts() })
  expect(await second.exit).toBe(1)
  expect(second.output()).toMatch(/^rabbit1@localhost runs already: process \d+, data in .*one.*WARREN_START_NAME=hare/)
  first.child.kill('SIGTERM')
  expect(await first.exit).toBe(0)
  const again = npmStart('one', {
    AMQP_PORT: await threePorts(),
    CLUSTER_PORT: await threePorts(),
    HTTP_PORT: await httpPorts(),
  })
  await until('the cluster runs', () => again.output().includes(RUNS), 60_000)
  expect(again.output()).toMatch(/^Data found/)
  const ctl = (...words: string[]) =>
    promisify(execFile)(process.execPath, [programFile('ctl'), '-n', 'rabbit1@localhost', ...words], {
      env: { ...process.env, TMPDIR: machine },
    })
  // The other nodes wait for the node that stopped last, so the one that will lose its data must stop first.
  await ctl('shutdown')
  await until('the first node has ended', () => again.output().includes('rabbit1@localhost has ended'), 60_000)
  expect(again.output()).toContain('the others go on')
  again.child.kill('SIGTERM')
  expect(await again.exit).toBe(0)

  rmSync(join(machine, 'one', 'rabbit1@localhost'), { recursive: true })
  const blank = npmStart('one', { AMQP_PORT: await threePorts(), HTTP_PORT: await httpPorts() })
  await until('the cluster runs', () => blank.output().includes(RUNS), 60_000)
  const { stdout } = await ctl('cluster_status', '--formatter', 'json')
  expect(JSON.parse(stdout).running_nodes, 'the wiped node has rejoined').toHaveLength(3)
})
