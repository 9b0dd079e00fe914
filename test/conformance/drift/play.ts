// Runs the lines of testdata/calls.txt on one cluster: with each object missing in turn, and then twice in a row.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { CommandTarget } from '../commands/command-target.ts'
import { splitWords } from '../commands/play.ts'
import { createObjects, createSlowObjects, objectNames, request } from './objects.ts'

export interface Outcome {
  /** The line, followed by `| no KIND`, `| first` or `| again`. */
  readonly call: string
  /** The HTTP status or the exit code. */
  readonly code: number
  /** The beginning of an error, or `[]` for an empty list. Only the latter is compared. */
  readonly text: string
}

export const NODES = 2

const PLACEHOLDER = /\{(\w+)\}/g
const REQUEST = /^(GET|PUT|POST|DELETE) (\S+)(?: (.+))?$/
const DELETES = /^DELETE |delete|clear_/
/** RabbitMQ responds to these before it has finished. */
const ASYNCHRONOUS = /^(?!GET).*(?:shovel|replica|restart_|_member|shrink|grow|rebalance|post_upgrade)/
const SETTLE_MS = 1_000
const TEXT_LENGTH_MAX = 140

export function callLines(): readonly string[] {
  const text = readFileSync(join(import.meta.dirname, 'testdata', 'calls.txt'), 'utf8')
  return text.split('\n').filter((line) => line !== '' && !line.startsWith('#') && !line.startsWith('=='))
}

export async function playCalls(target: CommandTarget): Promise<readonly Outcome[]> {
  const names = objectNames(target)
  const outcomes: Outcome[] = []
  const play = async (line: string, variant: string, missingKind?: string): Promise<void> => {
    // Some lines create the missing object, so each call has a name of its own for it.
    const filled = line.replaceAll(PLACEHOLDER, (_, kind: string) => {
      const missing = `missing${outcomes.length}${kind === 'node' || kind === 'seed' ? '@localhost' : ''}`
      return kind === missingKind ? missing : (names[kind] ?? missing)
    })
    const { code, text } = await call(target, filled)
    outcomes.push({ call: `${line} | ${variant}`, code, text: neutral(target, text) })
  }

  await createObjects(target)
  for (const line of callLines()) {
    const kinds = Array.from(line.matchAll(PLACEHOLDER), ([, kind = '']) => kind)
    await createSlowObjects(target, line)
    for (const kind of kinds) await play(line, `no ${kind}`, kind)
    if (kinds.some((kind) => names[kind] === undefined)) continue
    for (const variant of ['first', 'again']) {
      await play(line, variant)
      if (ASYNCHRONOUS.test(line)) await sleep(SETTLE_MS)
    }
    if (DELETES.test(line)) await createObjects(target)
  }
  return outcomes
}

async function call(target: CommandTarget, line: string): Promise<Omit<Outcome, 'call'>> {
  const [, method, path = '', body] = REQUEST.exec(line) ?? []
  if (method !== undefined) {
    const { status, text } = await request(target, method, path, body)
    return { code: status, text: status >= 300 || text === '[]' ? text : '' }
  }
  const [program = '', ...words] = splitWords(line)
  const args = words.includes('-n') ? words : ['-n', target.nodes[0]?.name ?? '', ...words]
  const { exitCode, stderr } = await target.run(program, args, '')
  return { code: exitCode, text: exitCode === 0 ? '' : stderr }
}

function neutral({ nodes }: CommandTarget, text: string): string {
  return nodes
    .reduce((result, { name }, index) => result.replaceAll(name, `node${index + 1}`), text)
    .replaceAll(/missing\d+/g, 'missing')
    .replaceAll(/\x1b\[\d*m/g, '')
    .replaceAll(/\s+/g, ' ')
    .trim()
    .slice(0, TEXT_LENGTH_MAX)
}
