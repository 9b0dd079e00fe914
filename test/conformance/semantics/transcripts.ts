// RabbitMQ's transcripts as recorded, and what Warren's are to be: the same but for the deviations that are meant.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DEVIATIONS } from './deviations.ts'
import { comparable, differenceFrom4, follows4 } from './rabbitmq-4.ts'
import { type CaseGroup, play } from './script.ts'
import type { Target } from './target.ts'

const CONCURRENT_MAX = 40

/** The RabbitMQ releases that are recorded. */
export type Release = '3.10' | '4.2'

/** By the name of the case. */
export type Transcripts = Readonly<Record<string, readonly string[]>>

export function readTranscripts(group: CaseGroup, release: Release): Transcripts {
  return JSON.parse(readFileSync(fileOf(group.name, release), 'utf8')) as Transcripts
}

/** Cases that are no longer in the table lose theirs. */
export function writeTranscripts(group: CaseGroup, release: Release, transcripts: Transcripts): void {
  const inOrder = group.cases.map(({ name }) => [name, transcripts[name]])
  writeFileSync(fileOf(group.name, release), `${JSON.stringify(Object.fromEntries(inOrder), undefined, 1)}\n`)
}

/** The transcript of a case as Warren means it to be. Throws when a deviation has no place in RabbitMQ's. */
function expectedOfWarren(group: string, name: string, rabbitmq: readonly string[]): readonly string[] {
  const deviation = DEVIATIONS.find((one) => one.group === group && one.name === name)
  if (deviation === undefined) return rabbitmq
  const at = rabbitmq.findIndex((line) => line.startsWith(deviation.from))
  if (at < 0) throw new Error(`the deviation of '${group}: ${name}' has no place in RabbitMQ's transcript`)
  return [...rabbitmq.slice(0, at), ...deviation.warren]
}

/** Warren writes the `x-last-death-*` headers of RabbitMQ 3.13 and later, which a 3.10 transcript lacks. */
function withoutLastDeath(transcript: readonly string[]): readonly string[] {
  return transcript.map((line) => line.replaceAll(/, x-last-death-(exchange|queue|reason): "[^"]*"/g, ''))
}

/**
 * The two transcripts that must be equal for a release; undefined when the case is meant to differ from that release.
 * A case that is exempt from one release is still compared with the other.
 */
export function comparison(
  release: Release,
  { group, name }: { readonly group: string; readonly name: string },
  { rabbitmq, warren }: { readonly rabbitmq: readonly string[]; readonly warren: readonly string[] },
): { readonly expected: readonly string[]; readonly actual: readonly string[] } | undefined {
  if (release === '3.10')
    return follows4(group, name)
      ? undefined
      : { expected: expectedOfWarren(group, name, rabbitmq), actual: withoutLastDeath(warren) }
  const deviates = DEVIATIONS.some((one) => one.group === group && one.name === name)
  if (!follows4(group, name) && (deviates || differenceFrom4(group, name) !== undefined)) return undefined
  return { expected: rabbitmq.map(comparable), actual: warren.map(comparable) }
}

/** Plays the cases one after the other, or at the same time if they may. */
export function playAll(group: CaseGroup, target: Target): ReadonlyMap<string, Promise<readonly string[]>> {
  const promises = new Map<string, Promise<readonly string[]>>()
  const running: Promise<readonly string[]>[] = []
  for (const one of group.cases) {
    if (promises.has(one.name)) throw new Error(`two cases are called '${group.name}: ${one.name}'`)
    const before = running.at(group.isConcurrent ? -CONCURRENT_MAX : -1)
    const played = Promise.resolve(before).then(() => play(one, target))
    running.push(played)
    promises.set(one.name, played)
  }
  return promises
}

function fileOf(group: string, release: Release): string {
  return join(import.meta.dirname, 'testdata', release === '3.10' ? '' : release, `${group}.json`)
}
