import { type FieldTable, type PlainValue, plainToTable } from '@warren/codec'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { domainErrorText } from '../domain-error-text.ts'
import { decodeProposal, encodeProposal } from '../encoding/proposal-encoding.ts'
import { Metadata } from '../metadata.ts'
import type { Command } from '../schema/command.ts'
import { validateCommand } from './validate-command.ts'

const HALF_EMOJI = 'Orders \ud83d'
const PLACE = { vhost: '/', name: 'n' }
const FLAGS = { durable: true, autoDelete: false }
const BINDING = { vhost: '/', source: 'amq.direct', destination: { kind: 'queue', name: 'n' }, routingKey: 'k' }
const VALID = {
  addVhost: { name: 'n', description: '', tags: [] },
  addUser: { name: 'n', passwordHash: '', tags: [] },
  declareExchange: { ...PLACE, ...FLAGS, type: 'direct', internal: false, arguments: [] },
  declareQueue: { ...PLACE, ...FLAGS, exclusive: false, serverNamed: false, arguments: [], leader: 'a', mirrors: [] },
  changeQueue: { uid: 1, name: 'n', arguments: [], forgets: false },
  deleteQueue: { ...PLACE, force: false },
  bind: { ...BINDING, arguments: [] },
  setPermissions: { user: 'guest', vhost: '/', configure: '', write: '', read: '' },
  setPolicy: { ...PLACE, pattern: '', applyTo: 'all', definition: '{"max-length":1}', priority: 0 },
  setParameter: { ...PLACE, component: 'c', value: '1' },
}
type Kind = keyof typeof VALID

function command(kind: Kind, fields: object = {}): Command {
  return { kind, ...VALID[kind], ...fields } as Command
}

function refusal(kind: Kind, fields: object): string | undefined {
  const valid = validateCommand(command(kind, fields))
  return valid.ok ? undefined : domainErrorText(valid.error).text
}

function nested(levels: number, wrap: (inner: PlainValue) => PlainValue): FieldTable {
  let value: PlainValue = 1
  for (let level = 1; level < levels; level += 1) value = wrap(value)
  return plainToTable({ a: value })
}

test.each<[Kind, object, string]>([
  ['addVhost', { description: HALF_EMOJI }, 'description must be valid Unicode text'],
  ['addVhost', { tags: ['a', HALF_EMOJI] }, 'tags must be valid Unicode text'],
  ['addVhost', { name: '' }, 'vhost name must not be empty'],
  ['addVhost', { name: 5 }, 'the request has a value of the wrong type'],
  ['addUser', { name: 'u'.repeat(1025) }, 'user name must not be longer than 1024 bytes, but has 1025'],
  ['addUser', { tags: Array(257).fill('t') }, 'tags must not be more than 256'],
  ['declareQueue', { name: 'é'.repeat(128) }, 'queue name must not be longer than 255 bytes, but has 256'],
  ['declareQueue', { name: 'a\nb' }, 'queue name must not contain a line break'],
  ['declareExchange', { name: 'x'.repeat(256) }, 'exchange name must not be longer than 255 bytes'],
  ['changeQueue', { name: '' }, 'queue name must not be empty'],
  ['changeQueue', { arguments: nested(65, (a) => ({ a })) }, 'arguments must not be nested more than 64 levels'],
  ['changeQueue', { arguments: nested(65, (a) => [a]) }, 'arguments must not be nested more than 64 levels'],
  ['bind', { routingKey: 'k'.repeat(256) }, 'routing key must not be longer than 255 bytes'],
  ['bind', { arguments: plainToTable({ ['k'.repeat(256)]: 1 }) }, 'that must not be longer than 255 bytes'],
  ['bind', { arguments: plainToTable({ id: [HALF_EMOJI] }) }, "a value for 'id' that must be valid Unicode text"],
  ['bind', { arguments: plainToTable({ id: 2n ** 63n }) }, "a value for 'id' that must be an integer from"],
  ['bind', { arguments: plainToTable({ id: 'x'.repeat(2 ** 20) }) }, 'must not be larger than 1048576 bytes'],
  [
    'declareQueue',
    { arguments: plainToTable({ 'x-dead-letter-routing-key': 'k'.repeat(256) }) },
    'x-dead-letter-routing-key must not be longer than 255 bytes',
  ],
  ['setPermissions', { read: 'a'.repeat(2049) }, 'pattern must not be longer than 2048 characters'],
  ['setPolicy', { priority: 1e17 }, 'priority must be an integer from'],
  ['setPolicy', { priority: 1.5 }, 'priority must be an integer from'],
  ['setPolicy', { priority: Number.NaN }, 'priority must be an integer from'],
  ['setPolicy', { name: 'p'.repeat(1025) }, 'policy name must not be longer than 1024 bytes'],
  ['setPolicy', { definition: '{"max-length":9007199254740993}' }, 'max-length must be an integer from'],
  ['setPolicy', { definition: '{"dead-letter-exchange":"\\ud83d"}' }, 'policy definition must be valid Unicode'],
  ['setParameter', { value: `${'['.repeat(1e5)}${']'.repeat(1e5)}` }, 'parameter value must not be nested'],
  ['setParameter', { value: '{' }, 'parameter value must be JSON'],
])('%s is refused with a text that names the limit (%#)', (kind, fields, text) => {
  expect(refusal(kind, fields)).toContain(text)
})

test.each<[Kind, object]>([
  ['declareQueue', { name: 'q'.repeat(255) }],
  ['declareQueue', { name: `amq.dropped.${'q'.repeat(255)}`, serverNamed: true }],
  ['changeQueue', { arguments: nested(64, (a) => ({ a })) }],
  ['changeQueue', { arguments: nested(64, (a) => [a]) }],
  ['bind', { arguments: plainToTable({ id: 2n ** 63n - 1n, emoji: '📬', nul: '\0' }) }],
  ['setPolicy', { priority: -Number.MAX_SAFE_INTEGER }],
  ['deleteQueue', { name: `stored by an earlier release\n${'q'.repeat(300)}` }],
])('%s at the limit passes unchanged (%#)', (kind, fields) => {
  expect(validateCommand(command(kind, fields))).toEqual({ ok: true, value: command(kind, fields) })
})

test('evaluating and previewing refuse what proposing refuses', () => {
  const policy = command('setPolicy', { priority: 1e17 }) as Extract<Command, { kind: 'setPolicy' }>
  expect(new Metadata().evaluate(policy)).toEqual(validateCommand(policy))
  expect(new Metadata().previewPolicy(policy)).toEqual(validateCommand(policy))
})

test('whatever passes is decoded, applied and restored from a snapshot (VALIDATE-1)', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', '\0', '\ud83d', '\udcec', '\ufffd', '{', '"') })
  const table = fc.dictionary(text, fc.oneof(fc.jsonValue(), text, fc.bigInt()))
  const value = fc.oneof(text, fc.double(), fc.anything({ withBigInt: true }), fc.json())
  const values = fc.oneof(
    value,
    table.map((plain) => plainToTable(plain as never)),
  )
  const kinds = fc.constantFrom(...(Object.keys(VALID) as Kind[]))
  let passed = 0
  const property = fc.property(kinds, fc.nat(), values, (kind, at, given) => {
    const fields = Object.keys(VALID[kind])
    const valid = validateCommand(command(kind, { [fields[at % fields.length] as string]: given }))
    if (!valid.ok) return
    passed += 1
    const proposal = { proposer: 'p', sequence: 2, floor: 0, command: valid.value }
    expect(decodeProposal(encodeProposal(proposal))).toEqual({ ok: true, value: proposal })
    const metadata = new Metadata()
    const bootstrap: Command = { kind: 'bootstrap', clusterName: 'c', guestPasswordHash: '' }
    metadata.apply(1, { ...proposal, sequence: 1, command: bootstrap })
    metadata.apply(2, proposal)
    expect(Metadata.restore(metadata.snapshot()).hash()).toBe(metadata.hash())
  })
  await fc.assert(property, { numRuns: 2000, seed: 1 })
  expect(passed).toBeGreaterThan(200)
})

test('a command whose vhost does not exist passes, because only applying reads the metadata (VALIDATE-2)', () => {
  const declaration = command('declareExchange', { vhost: 'missing' })
  expect([validateCommand(declaration).ok, new Metadata().evaluate(declaration)?.ok]).toEqual([true, false])
})

test('a committed command is applied although it exceeds a limit (VALIDATE-3)', () => {
  const added = command('addVhost', { name: 'v'.repeat(1_000) })
  expect(validateCommand(added).ok).toBe(false)
  expect(new Metadata().apply(1, { proposer: 'test', sequence: 1, floor: 0, command: added }).outcome.ok).toBe(true)
})

test.each<[Kind, object, string]>([
  ['setPolicy', { priority: 2n ** 60n }, 'priority must be an integer from'],
  ['declareQueue', { former: { names: [], declarations: [nested(65, (a) => [a])] } }, 'arguments must not be nested'],
  ['declareQueue', { arguments: 5 }, 'the request has a value of the wrong type'],
])('%s with a value that cannot be encoded is refused (%#)', (kind, fields, text) => {
  expect(refusal(kind, fields)).toContain(text)
})

test('null is a value of the wrong type, but undefined is an absent field', () => {
  const wrongType = { kind: 'invalidCommand', field: 'the request', problem: 'has a value of the wrong type' }
  expect(validateCommand(command('addVhost', { description: null }))).toEqual({ ok: false, error: wrongType })
  expect(validateCommand(command('addVhost', { description: undefined }))).toEqual({
    ok: true,
    value: command('addVhost'),
  })
})

test('a command may have exactly 1 MiB, and a merged command more', () => {
  const binding = (length: number) => command('bind', { arguments: plainToTable({ id: 'x'.repeat(length) }) })
  const overhead = encodeProposal({ proposer: '', sequence: 0, floor: 0, command: binding(1e5) }).length - 1e5
  const largest = binding(2 ** 20 - overhead)
  const merged = { kind: 'mergeDefinition', command: largest, seen: ['a 1'], isRecreated: false, side: [] } as const
  const commands = [largest, binding(2 ** 20 - overhead + 1), merged]
  expect(commands.map((given) => validateCommand(given).ok)).toEqual([true, false, true])
})
