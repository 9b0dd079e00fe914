// AMQP 1.0 with rhea.
import { once } from 'node:events'
import { until } from '@warren/testkit/nodes'
import rhea from 'rhea'
import { type ClientAddress, type Closable, EXCHANGE, HOST, LOGIN, type ShapeClient } from './shape-client.ts'

const SETTLED = 1
const UNSETTLED = 0
const SEND_MS_MAX = 300_000

/** The library's cursors over the deliveries of a session, which its types do not declare. */
type Outgoing = { readonly next_pending_delivery: number; readonly next_delivery_id: number }

export const amqp10Client: ShapeClient = {
  async openPublisher(address, { hasConfirms }, key) {
    const { connection, close } = open(address)
    const target = `/exchanges/${EXCHANGE}/${key}`
    const sender = connection.open_sender({ target, snd_settle_mode: hasConfirms ? UNSETTLED : SETTLED })
    const confirms = new WeakMap<rhea.Delivery, (value: undefined) => void>()
    sender.on('accepted', ({ delivery }: rhea.EventContext) => delivery && confirms.get(delivery)?.(undefined))
    for (const outcome of ['rejected', 'released', 'modified']) sender.on(outcome, () => address.failed(outcome))
    await once(sender, 'sendable')

    // The library has room for 2,048 deliveries, so each message waits for credit, behind the one before it.
    let previous: Promise<unknown> = Promise.resolve()
    const { outgoing } = sender.session as rhea.Session & { outgoing: Outgoing }
    return {
      publish: (body) =>
        new Promise((resolve) => {
          previous = previous.then(async () => {
            await until('the link has credit', () => sender.sendable(), SEND_MS_MAX)
            const delivery = sender.send({ durable: true, body: rhea.message.data_section(body) })
            if (hasConfirms) confirms.set(delivery, resolve)
            else resolve(undefined)
          })
        }),
      async close() {
        // The library's own close would discard the transfers that wait for the session's window.
        const isSent = (): boolean => outgoing.next_pending_delivery === outgoing.next_delivery_id
        await until('all transfers are sent', isSent, SEND_MS_MAX)
        await close()
      },
    }
  },

  async openConsumer(address, { name, type, consumer }, delivered) {
    const { connection, close } = open(address)
    const filter = { 'rabbitmq:stream-offset-spec': rhea.types.wrap_described('first', 'rabbitmq:stream-offset-spec') }
    const source = { address: `/queues/${name}`, ...(type === 'stream' && { filter }) }
    const receiver = connection.open_receiver({ source, credit_window: consumer.prefetch })
    receiver.on('message', ({ message }: rhea.EventContext) =>
      delivered(message?.body.content, message?.first_acquirer !== true),
    )
    await once(receiver, 'receiver_open')
    return { close }
  },
}

function open({ port, failed }: ClientAddress): Closable & { readonly connection: rhea.Connection } {
  const container = rhea.create_container()
  let isClosing = false
  for (const event of [
    'error',
    'disconnected',
    'connection_close',
    'session_close',
    'sender_close',
    'receiver_close',
  ]) {
    container.on(event, ({ error }: rhea.EventContext) => (!isClosing || error) && failed(`${event} ${error ?? ''}`))
  }

  const connection = container.connect({ host: HOST, port, ...LOGIN, reconnect: false })
  const close = (): Promise<unknown> => {
    isClosing = true
    connection.close()
    return once(connection, 'connection_close')
  }
  return { connection, close }
}
