/** Runs the cases for the normative statements of MQTT 3.1.1 and 5.0, and checks that no statement is left out. */
import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { CONNECTING_CASES } from '../test-support/conformance/connecting.ts'
import { MALFORMED_CASES } from '../test-support/conformance/malformed.ts'
import { PUBLISHING_CASES } from '../test-support/conformance/publishing.ts'
import { ALL, CLIENT_ONLY, EXCEPTIONS, expand, WITH_SOCKETS } from '../test-support/conformance/statements.ts'
import { SUBSCRIBING_CASES } from '../test-support/conformance/subscribing.ts'
import { MqttWorld } from '../test-support/test-client.ts'

const CASES = [...MALFORMED_CASES, ...CONNECTING_CASES, ...PUBLISHING_CASES, ...SUBSCRIBING_CASES]

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8')

describe.each([
  ['3.1.1', 4, 141],
  ['5.0', 5, 251],
] as const)('MQTT %s', (_name, version, count) => {
  for (const [title, { [version]: statements }, run, config] of CASES) {
    if (statements === undefined) continue
    test(`${title} [${statements}]`, async () => run(await MqttWorld.open(version, config)))
  }

  test('each normative statement is tested, binds only the client, or is an exception in the manual', () => {
    const withSockets = expand(WITH_SOCKETS.statements[version])
    const exceptions = Object.values(EXCEPTIONS).flatMap((statements) => expand(statements[version]))
    const tested = new Set(CASES.flatMap(([, statements]) => expand(statements[version])))
    const all = expand(ALL[version])
    expect(all).toHaveLength(count)
    expect([...tested, ...withSockets, ...exceptions, ...expand(CLIENT_ONLY[version])].sort()).toEqual(all.sort())
    const [tests, manual] = [read(WITH_SOCKETS.file), read('packages/docs/mqtt.md')]
    expect(withSockets.filter((id) => !tests.includes(`[MQTT-${id}]`))).toEqual([])
    expect(exceptions.filter((id) => !manual.includes(id))).toEqual([])
  })
})
