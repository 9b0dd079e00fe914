// RabbitMQ's responses, written by `npm run soak -- compare-http --record`.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { HttpAnswer } from './play.ts'

const FILES = { '3.10': 'rabbitmq.json', '4.2': 'rabbitmq-4.2.json' } as const

export type Release = keyof typeof FILES
export const RELEASES = Object.keys(FILES) as readonly Release[]

/** `version` is a full version such as `4.2.5`. */
export function releaseOf(version: string): Release {
  const release = RELEASES.find((one) => version.startsWith(`${one}.`))
  if (release === undefined) throw new Error(`RabbitMQ ${version} is not one of ${RELEASES.join(' and ')}`)
  return release
}

export function readAnswers(release: Release): readonly HttpAnswer[] {
  return JSON.parse(readFileSync(fileOf(release), 'utf8')) as readonly HttpAnswer[]
}

/** One response per line. */
export function writeAnswers(release: Release, answers: readonly HttpAnswer[]): void {
  writeFileSync(fileOf(release), `[\n${answers.map((answer) => JSON.stringify(answer)).join(',\n')}\n]\n`)
}

function fileOf(release: Release): string {
  return join(import.meta.dirname, 'testdata', FILES[release])
}
