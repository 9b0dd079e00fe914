// Starts containers of the image, and publishes to them.
import assert from 'node:assert/strict'
import { type ConfirmChannel, connect } from 'amqplib'
import { run } from '../programs.ts'
import { type Engine, waitFor } from './engine.ts'

/** The published port of the container that a check has started. */
export const URL = 'amqp://127.0.0.1:5672'
export const QUEUE = 'orders'
export const MESSAGES = 100

/** Starts a container named `name`. `args` end with the image, or with its command. Resolves once clients can connect. */
export async function startContainer(engine: Engine, name: string, ...args: string[]): Promise<void> {
  await engine.docker('run', '--detach', '--pull=never', '--name', name, '--publish', '127.0.0.1:5672:5672', ...args)
  const isStarted = async (): Promise<boolean> => (await logOf(engine, name)).includes('Server startup complete')
  const hasExited = async (): Promise<boolean> => (await stateOf(engine, name, 'Running')) === 'false'
  await waitFor(`${name} has started or exited`, async () => (await isStarted()) || hasExited())
  assert(await isStarted(), `${name} has exited`)
}

/** Runs a container that must refuse to start with exit code 78, and resolves with its output. */
export async function refusalOf(engine: Engine, ...args: string[]): Promise<string> {
  const name = await engine.docker('run', '--detach', '--pull=never', ...args)
  assert.equal(await engine.docker('wait', name), '78')
  return logOf(engine, name)
}

export function stateOf(engine: Engine, name: string, field: string): Promise<string> {
  return engine.docker('inspect', '--format', `{{.State.${field}}}`, name)
}

/** Standard output and standard error. */
export function logOf(engine: Engine, name: string): Promise<string> {
  return run(['sh', '-c', 'docker logs --tail 200 "$1" 2>&1', 'sh', name], engine.environment)
}

export async function showLogs(engine: Engine): Promise<void> {
  for (const name of await containerNames(engine)) console.error(`== ${name}\n${await logOf(engine, name)}`)
}

/** Also removes all volumes. */
export async function removeContainers(engine: Engine): Promise<void> {
  const names = await containerNames(engine)
  if (names.length > 0) await engine.docker('rm', '--force', '--volumes', ...names)
  await engine.docker('volume', 'prune', '--force')
}

async function containerNames(engine: Engine): Promise<readonly string[]> {
  return (await engine.docker('ps', '--all', '--format', '{{.Names}}')).split('\n').filter(Boolean)
}

export async function withChannel<Value>(
  url: string,
  use: (channel: ConfirmChannel) => Promise<Value>,
): Promise<Value> {
  // An error also rejects the operation that is in progress.
  const connection = (await connect(url, { timeout: 10_000 })).on('error', () => undefined)
  const closed = new Promise((resolve) => connection.once('close', resolve))
  try {
    return await use((await connection.createConfirmChannel()).on('error', () => undefined))
  } finally {
    // amqplib's close never settles if the socket ends first, as it can when an entry script stops the node.
    await Promise.race([connection.close().catch(() => undefined), closed])
  }
}

/** Resolves once the broker has confirmed `MESSAGES` persistent messages in a quorum queue. */
export function publish(url = URL): Promise<void> {
  return withChannel(url, async (channel) => {
    await channel.assertQueue(QUEUE, { arguments: { 'x-queue-type': 'quorum' } })
    for (let n = 0; n < MESSAGES; n += 1) channel.sendToQueue(QUEUE, Buffer.from(`order ${n}`), { persistent: true })
    await channel.waitForConfirms()
  })
}

export function countMessages(url = URL): Promise<number> {
  return withChannel(url, async (channel) => (await channel.checkQueue(QUEUE)).messageCount)
}
