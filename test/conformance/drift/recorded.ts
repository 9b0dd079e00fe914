// RabbitMQ's outcomes, written by `npm run soak -- compare-drift --record`.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Release } from '../http/recorded.ts'
import type { Outcome } from './play.ts'

export function readOutcomes(release: Release): readonly Outcome[] {
  return JSON.parse(readFileSync(fileOf(release), 'utf8')) as readonly Outcome[]
}

/** One outcome per line. */
export function writeOutcomes(release: Release, outcomes: readonly Outcome[]): void {
  writeFileSync(fileOf(release), `[\n${outcomes.map((outcome) => JSON.stringify(outcome)).join(',\n')}\n]\n`)
}

function fileOf(release: Release): string {
  return join(import.meta.dirname, 'testdata', `rabbitmq-${release}.json`)
}
