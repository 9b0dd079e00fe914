import { expect, test } from 'vitest'
import { decodeProposal, encodeProposal } from '../encoding/proposal-encoding.ts'
import { isPlainCommand } from './plain-command.ts'
import { CommandValidator, validateCommand } from './validate-command.ts'

const DECLARATION = {
  kind: 'declareQueue',
  vhost: '/',
  name: 'amq.gen-x',
  durable: false,
  autoDelete: false,
  connection: 'c',
  user: 'guest',
  exclusive: true,
  serverNamed: true,
  arguments: [],
  leader: 'a',
  mirrors: [],
}
const DELETION = { kind: 'deleteQueue', vhost: '/', name: 'amq.gen-x', uid: 7, force: false }
const VALUES = [
  ...[undefined, null, true, false, [], ['b'], {}],
  ...['', 'größe', '\ud83d', 'a\nb', 'x'.repeat(256), 'x'.repeat(1025)],
  ...[0, -1, 1.5, 2 ** 32, 2 ** 53 - 1, 2 ** 53, 1n],
]

test.each([DECLARATION, DELETION])('$kind of a temporary queue is plain', (command) => {
  expect(isPlainCommand(command)).toBe(true)
})

test.each([DECLARATION, DELETION])('with any value in any field, $kind has the result of a full validation', (base) => {
  const fields = [...Object.keys(base).filter((field) => field !== 'kind'), 'epoch', 'unknown']
  for (const field of fields) {
    for (const value of VALUES) {
      const command = { ...base, [field]: value }
      expect(new CommandValidator().validate(command), field).toStrictEqual(validateCommand(command))
      if (!isPlainCommand(command)) continue
      const decoded = decodeProposal(encodeProposal({ proposer: '', sequence: 0, floor: 0, command }))
      expect(decoded.value.command, field).toStrictEqual(command)
    }
  }
})

test('a deletion above the size limit is refused', () => {
  const result = new CommandValidator().validate({ ...DELETION, name: 'x'.repeat(1_100_000) })
  expect(result.error).toMatchObject({ kind: 'invalidCommand', field: 'the request' })
})
