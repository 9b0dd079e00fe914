// The settings with which a node reports to its clients: its log, and the reasons of an authorization backend.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { startBroker } from '@warren/server'
import { apiClient } from '@warren/testkit/http'
import { connect } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'

async function start(options) {
  const broker = await startBroker({ http: true, ...options })
  onTestFinished(() => broker.stop())
  const connection = (await connect(broker.url)).on('error', () => {})
  return { broker, open: async () => (await connection.createChannel()).on('error', () => {}) }
}

test("log.exchange publishes another node's log, and an import restores its bindings", async () => {
  const settings = { 'log.exchange': true, 'log.exchange.formatter': 'json', 'log.user.level': 'warning' }
  const { broker, open } = await start({ nodes: 2, settings })
  const channel = await open()
  await channel.assertQueue('log')
  await channel.bindQueue('log', 'amq.rabbitmq.log', 'warning')
  const received = Promise.withResolvers()
  await channel.consume('log', (message) => JSON.parse(message.content).scope === 'user' && received.resolve(message))

  const stranger = Object.assign(new URL(broker.nodes[1].url), { username: 'ann', password: 'wrong' })
  await expect(connect(stranger.href)).rejects.toThrow()
  const { content, properties } = await received.promise
  expect(JSON.parse(content)).toMatchObject({ text: 'user failed to authenticate', user: 'ann' })
  expect(properties).toMatchObject({ contentType: 'application/json', headers: { node: expect.stringContaining('@') } })

  const definitions = (await apiClient(broker)('GET', '/definitions')).json
  expect(definitions.parameters).toEqual([])
  const other = apiClient((await start()).broker)
  await other('POST', '/definitions', definitions)
  expect((await other('GET', '/exchanges/%2F/amq.rabbitmq.log/bindings/source')).json).toHaveLength(1)
})

test.each([
  [true, /for user 'guest' by backend rabbit_auth_backend_http: Ask Ann"$/],
  [false, /for user 'guest'"$/],
])('with authorization_failure_disclosure = %s, a refusal ends with %s', async (discloses, expected) => {
  const server = createServer(({ url }, response) =>
    response.end(/closed|default/.test(url) ? 'deny Ask Ann' : 'Allow'),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  const settings = { 'auth_backends.1': 'http', 'auth_http.authorization_failure_disclosure': discloses }
  for (const name of ['user', 'vhost', 'resource', 'topic'])
    settings[`auth_http.${name}_path`] = `http://127.0.0.1:${server.address().port}/`
  const { open } = await start({ settings })

  await expect((await open()).assertQueue('closed')).rejects.toThrow(expected)
  for (const exchange of ['', 'amq.topic']) {
    const channel = await open()
    channel.publish(exchange, 'closed', Buffer.alloc(0))
    expect((await once(channel, 'error'))[0].message).toMatch(expected)
  }
})
