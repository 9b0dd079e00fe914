import { expect, test, vi } from 'vitest'
import { HeaderSwitch } from './header-switch.ts'

/** What each of the two protocols receives when the chunks arrive and the transport closes. */
function received(...chunks: readonly string[]): readonly string[] {
  const texts = ['', '']
  const connection = (index: number) => ({
    receive: (chunk: Buffer, length: number) => (texts[index] += chunk.toString('latin1', 0, length)),
    transportClosed: () => (texts[index] += '$'),
  })
  let current = new HeaderSwitch(
    connection(0),
    () => connection(1),
    (decided) => (current = decided),
  )
  for (const chunk of chunks) current.receive(Buffer.from(`${chunk}stale`, 'latin1'), chunk.length)
  current.transportClosed()
  return texts
}

test('the header chooses the protocol, which receives all input however it is split', () => {
  expect(received('AM', 'QP\0\0\x09\x01a', 'b')).toEqual(['AMQP\0\0\x09\x01ab$', ''])
  expect(received('AMQP\x03', '\x01\0', '\0a', 'b')).toEqual(['$', 'AMQP\x03\x01\0\0ab$'])
  expect(received('GET')).toEqual(['GET$', ''])
  expect(received('AMQ')).toEqual(['AMQ$', ''])
})

test('input after the close starts no connection', () => {
  const startOther = vi.fn()
  const connection = new HeaderSwitch({ receive() {}, transportClosed() {} }, startOther, () => {})
  connection.transportClosed()
  connection.receive(Buffer.from('AMQP\x03\x01\0\0'), 8)
  expect(startOther).not.toHaveBeenCalled()
})
