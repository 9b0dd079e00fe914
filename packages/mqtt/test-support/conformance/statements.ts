/** The normative statements of MQTT 3.1.1 (4) and 5.0 (5), by their numbers, and those that no in-process case covers. */
import type { MqttConfig } from '../../src/connection/mqtt-config.ts'
import type { MqttWorld } from '../test-client.ts'

/** Numbers without `MQTT-`, separated by spaces. `3.1.0-1..2` is a range. */
export type Statements = { readonly 4?: string; readonly 5?: string }

/** A case runs once for each version whose statements it names. */
export type Case = readonly [
  title: string,
  statements: Statements,
  run: (world: MqttWorld) => Promise<void>,
  config?: Partial<MqttConfig>,
]

export const ALL: Required<Statements> = {
  4: `1.5.3-1..3 2.2.2-1..2 2.3.1-1..7 3.1.0-1..2 3.1.2-1..24 3.1.3-1..11 3.1.4-1..5 3.2.0-1 3.2.2-1..6 3.3.1-1..12
    3.3.2-1..3 3.3.4-1 3.3.5-1..2 3.6.1-1 3.8.1-1 3.8.3-1..4 3.8.4-1..6 3.9.3-1..2 3.10.1-1 3.10.3-1..2 3.10.4-1..6
    3.12.4-1 3.14.1-1 3.14.4-1..3 4.1.0-1..2 4.3.1-1 4.3.2-1..2 4.3.3-1..2 4.4.0-1 4.5.0-1..2 4.6.0-1..6 4.7.1-1..3
    4.7.2-1 4.7.3-1..4 4.8.0-1..2 6.0.0-1..4 7.0.0-1..2 7.1.1-1 7.1.2-1`,
  5: `1.5.4-1..3 1.5.5-1 1.5.7-1 2.1.3-1 2.2.1-2..6 2.2.2-1 3.1.0-1..2 3.1.2-1..30 3.1.3-1..12 3.1.4-1..6 3.2.0-1..2
    3.2.2-1..22 3.3.1-1..13 3.3.2-1..20 3.3.4-1..10 3.4.2-1..3 3.5.2-1..3 3.6.1-1 3.6.2-1..3 3.7.2-1..3 3.8.1-1
    3.8.3-1..5 3.8.4-1..8 3.9.2-1..2 3.9.3-1..2 3.10.1-1 3.10.3-1..2 3.10.4-1..6 3.11.2-1..2 3.11.3-1..2 3.12.4-1
    3.14.0-1 3.14.1-1 3.14.2-1..4 3.14.4-1..3 3.15.1-1 3.15.2-1..3 4.1.0-1..2 4.2-1 4.3.1-1 4.3.2-1..5 4.3.3-1..13
    4.4.0-1..2 4.5.0-1..2 4.6.0-1..6 4.7.0-1 4.7.1-1..2 4.7.2-1 4.7.3-1..4 4.8.2-1..6 4.9.0-1..3 4.12.0-1..7
    4.12.1-1..2 4.13.1-1 4.13.2-1 6.0.0-1..4`,
}

/** These bind only the client, and the server has nothing to check. */
export const CLIENT_ONLY: Statements = {
  4: '2.3.1-2..3 3.1.2-23 3.14.4-1 4.5.0-2 4.6.0-2..3 7.1.2-1',
  5: '3.1.2-20..21 3.1.2-30 3.2.2-4..5 3.2.2-11 3.2.2-14 3.2.2-21 3.3.2-10 3.3.4-8 4.5.0-2 4.6.0-2..3 4.12.0-3',
}

/** These need sockets. The file has a test whose title names each of them. */
export const WITH_SOCKETS = {
  file: 'test/conformance/mqtt/clients.test.ts',
  statements: { 4: '6.0.0-1..4 7.0.0-2 7.1.1-1', 5: '4.2-1 6.0.0-1..4' } satisfies Statements,
}

/** The manual's mqtt.md lists each of these. */
export const EXCEPTIONS: Readonly<Record<string, Statements>> = {
  'Warren has no enhanced authentication, and never sends AUTH': { 5: '3.15.2-1..3 4.12.0-2 4.12.0-4..5 4.12.1-1..2' },
  'the statement is for servers without QoS 2, retained messages or wildcards': {
    4: '3.8.3-2',
    5: '3.2.2-9..10 3.2.2-12..13',
  },
  'a shared subscription is granted QoS 1 at most': { 5: '4.8.2-4..5' },
  'an expired QoS 2 delivery resumes with PUBREL instead of PUBLISH': { 5: '4.3.3-7' },
  'Warren opens no MQTT connections itself': { 4: '7.0.0-1' },
}

export function expand(statements = ''): string[] {
  return (statements.match(/\S+/g) ?? []).flatMap((item) => {
    const [section, first, last = first] = item.split(/-|\.\./)
    return Array.from({ length: Number(last) - Number(first) + 1 }, (_, i) => `${section}-${Number(first) + i}`)
  })
}

export type Field = number | string | readonly number[]

/** A short packet that need not be valid. A string gets its length. */
export function raw(first: number, ...fields: readonly Field[]): number[] {
  const body = fields.flatMap((field) =>
    typeof field === 'string' ? [0, Buffer.byteLength(field), ...Buffer.from(field)] : field,
  )
  return [first, body.length, ...body]
}

/** The empty properties of MQTT 5.0, and nothing before it. */
export function noProperties({ version }: MqttWorld): number[] {
  return version === 5 ? [0] : []
}
