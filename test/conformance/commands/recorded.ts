// The answers of RabbitMQ's command line tools, written by `npm run soak -- compare-commands --record`.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ONLY_4_2, type WalkedLine } from './play.ts'

export const RELEASES = ['3.10', '4.2'] as const
export type Release = (typeof RELEASES)[number]

const FILES: Readonly<Record<Release, string>> = { '3.10': 'rabbitmq.json', '4.2': 'rabbitmq-4.2.json' }

export function readWalk(release: Release): readonly WalkedLine[] {
  return JSON.parse(readFileSync(pathOf(release), 'utf8')) as readonly WalkedLine[]
}

/** One command per line. */
export function writeWalk(release: Release, lines: readonly WalkedLine[]): void {
  writeFileSync(pathOf(release), `[\n${lines.map((line) => JSON.stringify(line)).join(',\n')}\n]\n`)
}

/** The lines that are compared with `release`. */
export function linesFor(release: Release, lines: readonly WalkedLine[]): readonly WalkedLine[] {
  return lines.filter(({ line }) => release === '4.2' || !line.startsWith(ONLY_4_2))
}

/** The release that produced `lines`, according to its answer to `rabbitmqctl version`. */
export function releaseOf(lines: readonly WalkedLine[]): Release {
  const version = lines.find(({ line }) => line === 'rabbitmqctl version')?.stdout[0] ?? ''
  const release = RELEASES.find((known) => version.startsWith(`${known}.`))
  if (release === undefined) throw new Error(`RabbitMQ ${version} is not one of the releases ${RELEASES.join(', ')}`)
  return release
}

function pathOf(release: Release): string {
  return join(import.meta.dirname, 'testdata', FILES[release])
}
