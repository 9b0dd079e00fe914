/** The client properties and SASL response that a connection sends at login. */
import { ByteWriter, bool, encodeTable, type FieldTable, longstr } from '@warren/codec'
import type { Mechanism } from '../addresses/address-options.ts'

const CAPABILITIES = [
  'publisher_confirms',
  'basic.nack',
  'connection.blocked',
  'consumer_cancel_notify',
  'authentication_failure_close',
]
const LENGTH_BYTES = 4

/** `name` appears in the broker's list of connections. */
export function clientProperties(name: string): FieldTable {
  return [
    { name: 'product', value: longstr('Warren') },
    { name: 'connection_name', value: longstr(name) },
    {
      name: 'capabilities',
      value: { type: 'table', value: CAPABILITIES.map((capability) => ({ name: capability, value: bool(true) })) },
    },
  ]
}

export function loginResponse(login: {
  readonly mechanism: Mechanism
  readonly user: string
  readonly password: string
}): Uint8Array {
  const { mechanism, user, password } = login
  if (mechanism === 'EXTERNAL') return new Uint8Array()
  if (mechanism === 'PLAIN') return Buffer.from(`\0${user}\0${password}`)
  const writer = new ByteWriter()
  encodeTable(
    [
      { name: 'LOGIN', value: longstr(user) },
      { name: 'PASSWORD', value: longstr(password) },
    ],
    writer,
  )
  return writer.toBuffer().subarray(LENGTH_BYTES) // AMQPLAIN is a table without its length.
}
