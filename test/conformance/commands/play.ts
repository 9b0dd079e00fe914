// Types the lines of testdata/walk.txt on one cluster of three nodes and writes down what each came to, with a word in place of what differs
// from start to start.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ChannelModel, connect } from 'amqplib'
import type { CommandTarget } from './command-target.ts'

export interface WalkedLine {
  readonly line: string
  readonly exitCode: number
  readonly stdout: readonly string[]
  readonly stderr: readonly string[]
}

/** Of what `report` and its like say, the rest is about the machine. */
const LINES_MAX = 60
/** Marks a line whose command or behaviour RabbitMQ 3.10 does not have. */
export const ONLY_4_2 = '4.2: '

export async function walk(target: CommandTarget): Promise<readonly WalkedLine[]> {
  const client = await prepare(target)
  const walked: WalkedLine[] = []
  for (const line of walkedLines()) {
    const number = Number(line.at(-1))
    if (line.startsWith('down ')) await target.down(number)
    else if (line.startsWith('up ')) await target.up(number)
    else walked.push(await type(target, line))
  }
  await client.close().catch(() => undefined) // One of the commands has closed it.
  return walked
}

export function walkedLines(): readonly string[] {
  const text = readFileSync(join(import.meta.dirname, 'testdata', 'walk.txt'), 'utf8')
  return text.split('\n').filter((line) => line !== '' && !line.startsWith('#') && !line.startsWith('=='))
}

/** Queues on each of the nodes, and a client that stays. */
async function prepare({ nodes }: CommandTarget): Promise<ChannelModel> {
  const queues: readonly (readonly [name: string, node: number, messages: number])[] = [
    ['orders', 1, 0],
    ['full', 1, 2],
    ['far', 2, 1],
    ['ha.one', 0, 1],
  ]
  for (const [index, node] of nodes.entries()) {
    const client = await connect(node.uri)
    const channel = await client.createConfirmChannel()
    if (index === 0) await channel.assertQueue('ledger', { durable: true, arguments: { 'x-queue-type': 'quorum' } })
    if (index === 0) channel.sendToQueue('ledger', Buffer.from('first entry'), { persistent: true })
    for (const [name, _, messages] of queues.filter(([, where]) => where === index)) {
      await channel.assertQueue(name, { durable: true })
      for (let count = 0; count < messages; count += 1)
        channel.sendToQueue(name, Buffer.from('x'), { persistent: true })
    }
    await channel.waitForConfirms()
    await client.close()
  }
  const client = await connect(nodes[0]?.uri ?? '')
  client.on('error', () => undefined)
  const channel = await client.createChannel()
  channel.on('error', () => undefined)
  await channel.prefetch(5)
  await channel.consume('orders', () => undefined, { consumerTag: 'watcher' })
  return client
}

async function type(target: CommandTarget, line: string): Promise<WalkedLine> {
  const [typed = '', input = ''] = line.replace(ONLY_4_2, '').split(' < ')
  const [program = '', ...words] = splitWords(await filled(target, typed))
  const first = target.nodes[0]?.name ?? ''
  const args = words.includes('-n') || words.length === 0 ? words : ['-n', first, ...words]
  const { exitCode, stdout, stderr } = await target.run(program, args, input === '' ? '' : `${input}\n`)
  return { line, exitCode, stdout: neutralLines(target, stdout), stderr: neutralLines(target, stderr) }
}

async function filled(target: CommandTarget, line: string): Promise<string> {
  let text = line
  if (line.includes('CONNECTION')) {
    const first = target.nodes[0]?.name ?? ''
    const { stdout } = await target.run('rabbitmqctl', ['-n', first, '-s', 'list_connections', 'pid'], '')
    text = text.replace('CONNECTION', `'${stdout.trim().split('\n')[0]}'`)
  }
  for (const [index, { name, amqpPort }] of target.nodes.entries()) {
    text = text.replaceAll(`node${index + 1}`, name).replaceAll(`PORT${index + 1}`, String(amqpPort))
  }
  return text.replaceAll('FOLDER', target.folder)
}

/** As a shell does, with single quotes only. */
export function splitWords(line: string): readonly string[] {
  return Array.from(line.matchAll(/(?:'[^']*'|[^\s'])+/g), ([word]) => word.replaceAll("'", ''))
}

function neutralLines(target: CommandTarget, text: string): readonly string[] {
  let neutral = text.replaceAll(/\x1b\[\d*m/g, '').replaceAll(/<[^<>\s]+\.\d+\.\d+\.\d+>/g, '<PID>')
  for (const [index, { name, amqpPort }] of target.nodes.entries()) {
    neutral = neutral.replaceAll(name, `node${index + 1}`).replaceAll(String(amqpPort), `PORT${index + 1}`)
  }
  const lines = neutral.replaceAll(target.folder, 'FOLDER').trimEnd().split('\n')
  return neutral.trim() === '' ? [] : lines.slice(0, LINES_MAX).map((line) => line.trimEnd())
}
