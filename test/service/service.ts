// Installs the service on a machine, and uses it as a client does.
import assert from 'node:assert/strict'
import { type ConfirmChannel, connect } from 'amqplib'
import type { Machine } from './machine.ts'
import { example } from './manual.ts'

export const PASSWORD = 'the-password-of-admin'
export const ADD_ADMIN = `ctl add_user admin ${PASSWORD} && ctl set_permissions admin '.*' '.*' '.*'`
export const INSTALL_PACKAGE = 'apt-get install -y ./warren_"$VERSION"_"$(dpkg --print-architecture)".deb'

/** Runs the node-by-node commands, with `installation` where their comment says to install the new version. */
export async function upgrade(machine: Machine, installation: string, nodeCount: number): Promise<void> {
  const [before, after] = example('operations.md', 'Upgrading, node by node').split(/^# Install the new version.*$/m)
  assert(after !== undefined, 'the commands do not say when to install the new version')
  const script = [before, installation, after].join('\n')
  await machine.run(script.replace('await_online_nodes 3', `await_online_nodes ${nodeCount}`))
}

/** Resolves with two words, such as `enabled active`. */
export async function serviceState(machine: Machine): Promise<string> {
  return (await machine.run('echo $(systemctl is-enabled warren) $(systemctl is-active warren)')).trim()
}

export function mainPid(machine: Machine, unit: string): Promise<string> {
  return machine.run(`systemctl show --value --property MainPID ${unit}`)
}

/** Sends one request on a new connection, because a kept one can belong to a process or machine that has ended. */
export function get({ address }: Machine, path: string, headers: Record<string, string> = {}): Promise<Response> {
  return fetch(`http://${address}:15672/${path}`, { headers: { ...headers, connection: 'close' } })
}

/** Resolves with the console's first page, after checking that its script is served too. */
export async function consolePage(machine: Machine): Promise<string> {
  const { host } = machine
  const response = await get(machine, '')
  const page = await response.text()
  assert.equal(response.status, 200, `the console of ${host}: ${page}`)
  const script = await get(machine, /src="(console-[^"]+)"/.exec(page)?.[1] ?? 'no-script')
  assert.match(await script.text(), /api\//, `the console's script on ${host}`)
  return page
}

export async function withChannel<Value>(
  address: string,
  use: (channel: ConfirmChannel) => Promise<Value>,
): Promise<Value> {
  const connection = await connect(`amqp://admin:${PASSWORD}@${address}`)
  try {
    return await use(await connection.createConfirmChannel())
  } finally {
    await connection.close()
  }
}

export function publish(address: string, queues: readonly string[], body: string): Promise<void> {
  return withChannel(address, (channel) => {
    for (const queue of queues) channel.sendToQueue(queue, Buffer.from(body), { persistent: true })
    return channel.waitForConfirms()
  })
}

/** Declares the queue `orders`, and resolves when the node has confirmed a message to it. */
export async function publishOrder({ address }: Machine, body: string): Promise<void> {
  await withChannel(address, (channel) => channel.assertQueue('orders'))
  await publish(address, ['orders'], body)
}

/** Returns the bodies of a queue's messages, and leaves the messages in the queue. */
export function bodiesOf(address: string, queue: string): Promise<string[]> {
  return withChannel(address, async (channel) => {
    const bodies: string[] = []
    for (let message = await channel.get(queue); message !== false; message = await channel.get(queue))
      bodies.push(message.content.toString())
    return bodies
  })
}
