import { PUBLISHER_HEADER } from '@warren/amqp10-codec'
import { ByteWriter, encodeTable, plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { findSpecialHeaders, HAS_FOREIGN_CONTAINER, HAS_SENDER_SELECTED } from './header-names.ts'

function scan(headers: object, containerId?: string) {
  const writer = new ByteWriter()
  encodeTable(plainToTable(headers), writer)
  return findSpecialHeaders(writer.view(), 0, containerId)
}

test.each(['CC', 'BCC'])('the header %s selects further queues', (name) => {
  expect(scan({ [name]: [] })).toBe(HAS_SENDER_SELECTED)
})

test.each(['cc', 'ACC', 'BCD', 'BCCX', 'x-opt-container', 'x-opt-container-no'])(
  'the header %s is ordinary',
  (name) => {
    expect(scan({ [name]: 'value' })).toBe(0)
  },
)

test.each([
  ['app', 'app', 0],
  ['café', 'café', 0],
  ['app', 'apt', HAS_FOREIGN_CONTAINER],
  ['app', 'apple', HAS_FOREIGN_CONTAINER],
  ['é', 'Ã©', HAS_FOREIGN_CONTAINER],
  [Buffer.from('app'), 'app', HAS_FOREIGN_CONTAINER],
])('the container id %j from the container %j has the flags %i', (claimed, own, flags) => {
  expect(scan({ [PUBLISHER_HEADER]: claimed }, own)).toBe(flags)
})
