// The stream protocol with the test kit's client. A library would choose the node itself, which here the script does.
import net from 'node:net'
import { dataMessage, publishFrame, StreamClient, type StreamFrame, sized, u8, u16 } from '@warren/testkit/streams'
import rhea from 'rhea'
import { type Connect, type ConnectionEvents, type Delivery, type Outgoing, PASSWORD, without } from './connection.ts'

const OK = 1
/** A connection has one publisher or one subscription. */
const ID = 0

export const connectStream: Connect = async ({ name, user }, port, events) => {
  /** By publishing id. */
  const sent: Outgoing[] = []
  let deliver: (delivery: Delivery) => void = () => {}
  const client = openClient(net.connect({ host: name, port }), events, ({ command, fields }) => {
    if (command === 'confirm') for (const id of fields.ids ?? []) sent[Number(id)]?.answered('confirmed')
    else if (command === 'publishError')
      for (const [id, code] of fields.errors as [number, number][]) sent[id]?.answered(`nacked ${code}`)
    else if (command === 'deliver') {
      const addCredit = (): void => client.send('credit', u8(ID), u16(1))
      for (const [index, entry] of fields.messages.entries())
        deliver(deliveryOf(entry, index === 0 ? addCredit : () => {}))
    } else if (command === 'metadataUpdate' || command === 'close') {
      // The protocol's libraries recover after both.
      events.failed(`${command} ${fields.code}`)
      client.destroy()
    }
  })
  const succeed = async (response: Promise<{ code: number }>): Promise<void> => {
    const { code } = await response
    if (code === OK) return
    events.failed(String(code))
    throw new Error(`response code ${code}`)
  }
  await succeed(client.logIn({ user, password: PASSWORD }))

  return {
    async openPublisher({ key }) {
      await succeed(client.request('declarePublisher', u8(ID), '', key))
      return (messages) => {
        client.write(
          publishFrame(
            ID,
            messages.map(({ body }, index) => [sent.length + index, sized(dataMessage(body))]),
          ),
        )
        sent.push(...messages)
      }
    },
    subscribe({ key, prefetch }, delivered) {
      deliver = delivered
      return succeed(client.subscribe(ID, key, 'first', prefetch))
    },
    async close() {
      await client.request('close', u16(OK), 'OK')
      client.destroy()
    },
  }
}

/** `pushed` receives the frames that no request waits for. */
function openClient(socket: net.Socket, events: ConnectionEvents, pushed: (frame: StreamFrame) => void): StreamClient {
  const client = new StreamClient({
    write: (bytes) => socket.write(bytes),
    wait: () => new Promise((resolve) => socket.once('data', () => resolve())),
    close: () => socket.destroy(),
  })
  socket.on('error', () => events.closed()).on('close', () => events.closed())
  socket.on('data', (bytes: Buffer) => {
    client.receive(bytes)
    for (const frame of client.frames.splice(0)) {
      if (frame.isResponse || frame.command === 'tune') client.frames.push(frame)
      else pushed(frame)
    }
  })
  return client
}

function deliveryOf(entry: string, settle: () => void): Delivery {
  const message = rhea.message.decode(Buffer.from(entry, 'latin1'))
  return { body: String(message['body'].content), isRedelivered: false, properties: without(message, 'body'), settle }
}
