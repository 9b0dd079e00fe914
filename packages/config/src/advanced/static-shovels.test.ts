import { expect, test } from 'vitest'
import { advanced, config, type Given, problems } from '../../test-support/config-fixture.ts'

const URIS = '{uris, ["amqp://mover:hush@old"]}'

function shovel(options: string): Given {
  return advanced(`{rabbitmq_shovel, [{shovels, [{mover, [${options}]}]}]}`)
}

test('the current format and that of RabbitMQ 3.6 give the same shovel', () => {
  const declarations = `{declarations, [{'exchange.declare', [{exchange, <<"in">>}, {type, <<"fanout">>}, durable]},
    {'queue.declare', [{arguments, [{<<"x-message-ttl">>, long, 60000}]}]}, {'queue.bind', [{exchange, <<"in">>}]}]}`
  const consuming = '{queue, <<>>}, {prefetch_count, 10}'
  const publishing = `{publish_properties, [{delivery_mode, 2}, {headers, [{<<"by">>, longstr, <<"mover">>}]}]},
    {add_forward_headers, true}, {publish_fields, [{exchange, <<"out">>}]}`
  const common = '{ack_mode, on_publish}, {reconnect_delay, 0.5}'
  const { staticShovels } = config(
    shovel(`{source, [{protocol, amqp091}, ${URIS}, ${declarations}, ${consuming}]},
      {destination, [{uris, ["amqp://"]}, ${publishing}]}, ${common}`),
  )
  expect(staticShovels).toMatchObject([{ name: 'mover', settings: { ackMode: 'on-publish', reconnectMs: 500 } }])
  expect(staticShovels[0]?.settings).toMatchObject({
    source: { addresses: ['amqp://mover:hush@old'], origin: { queue: '' }, prefetch: 10 },
    destination: {
      exchange: 'out',
      routingKey: undefined,
      tellsWay: true,
      properties: { deliveryMode: 2, headers: [{ name: 'by' }] },
    },
    static: {
      sourceDeclarations: [
        { kind: 'exchange.declare', exchange: 'in', type: 'fanout', durable: true, autoDelete: false },
        {
          kind: 'queue.declare',
          queue: '',
          arguments: [{ name: 'x-message-ttl', value: { type: 'long', value: 60_000 } }],
        },
        { kind: 'queue.bind', queue: '', exchange: 'in' },
      ],
    },
  })
  const legacy = `{sources, [{brokers, ["amqp://mover:hush@old"]}, ${declarations}]}, {destinations, [{broker, "amqp://"}]}`
  expect(config(shovel(`${legacy}, ${consuming}, ${publishing}, ${common}`)).staticShovels).toEqual(staticShovels)
})

test('AMQP 1.0 ends have addresses, and the destination sets properties', () => {
  const source = `{source, [{protocol, amqp10}, ${URIS}, {source_address, <<"/queues/a">>}, {prefetch_count, 10}]}`
  const sets = '{properties, [{subject, <<"s">>}]}, {application_properties, [{<<"hops">>, 1}]}'
  const destination = `{destination, [{protocol, amqp10}, ${URIS}, {target_address, <<"/queues/b">>}, ${sets}]}`
  expect(config(shovel(`${source}, ${destination}`)).staticShovels[0]?.settings).toMatchObject({
    source: { origin: { kind: 'address', address: '/queues/a' }, prefetch: 10 },
    destination: {
      amqp10: {
        address: '/queues/b',
        properties: new Map([[3, { type: 'string', value: 's' }]]),
        applicationProperties: [[{ value: 'hops' }, { type: 'long', value: 1 }]],
      },
    },
  })
})

test.each([
  [URIS, 'the source needs a queue'],
  [`${URIS}, {queue, q}, {protocol, amqp10}`, 'the protocol amqp10 needs a source_address'],
  [`${URIS}, {queue, q}, {prefetch, 1}`, 'unsupported options in source: prefetch'],
  [`${URIS}, {queue, q}, {declarations, ['queue.delete']}`, 'a declaration must be'],
  [`${URIS}, {queue, q}, {consumer_args, [{a, long, x}]}`, 'does not fit its type'],
  [`${URIS}, {queue, "${'q'.repeat(256)}"}`, 'at most 255 bytes'],
  ['{uris, ["http://mover:hush@old"]}, {queue, q}', 'static shovel mover: '],
])('an invalid source refuses the start without showing the password (%#)', (source, reason) => {
  const found = problems(shovel(`{source, [${source}]}, {destination, [${URIS}]}`))
  expect(found).toEqual([expect.stringContaining(reason)])
  expect(found[0]).not.toContain('hush')
})
