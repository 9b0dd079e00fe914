// MQTT sessions and retained messages in the console, ctl, the metrics and exported definitions.
import { chromiumPath } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import mqtt, { type IClientOptions } from 'mqtt'
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { AWKWARD, ConsoleTour } from './support/console-tour.ts'

const PERSISTENT = { clean: false, properties: { sessionExpiryInterval: 3_600 } }

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(2, ['--mqtt-port', '0', '--metrics-port', '0'])
  const ctl = (...words: string[]) => tour.console.cluster.node(2).mustCtl(...words)
  const ports: Record<string, number> = {}
  const connect = (clientId: string, options: IClientOptions = {}) =>
    mqtt.connectAsync({
      host: '127.0.0.1',
      port: ports.mqtt,
      clientId,
      protocolVersion: 5,
      reconnectPeriod: 0,
      ...options,
    })
  const deleteRow = async (name: RegExp, button: string) => {
    const row = tour.page.getByRole('row', { name })
    await row.getByRole('button', { name: 'Delete' }).click()
    await tour.page.getByRole('button', { name: button }).click()
    await row.waitFor({ state: 'detached' })
  }
  beforeAll(async () => {
    const { listeners } = JSON.parse(await tour.console.cluster.node(1).mustCtl('status', '--formatter', 'json'))
    for (const { protocol, port } of listeners) ports[protocol] = port
  })

  test('sessions are listed and deleted, and an imported session continues', async () => {
    const [sleeper, online] = [await connect('sleeper', PERSISTENT), await connect(AWKWARD)]
    onTestFinished(() => online.end(true))
    await sleeper.subscribeAsync(['meters/+/reset', 'v1.0/#'], { qos: 2 })
    await sleeper.endAsync()
    await online.subscribeAsync('news/#')
    await tour.open(['mqtt'])
    await tour.page.getByRole('row', { name: /^sleeper .*offline .*1 h/ }).waitFor()
    await tour.inspect('mqtt sessions')
    const columns = ['name', 'connected', 'expiry', 'subscriptions']
    expect(await ctl('list_mqtt_sessions', ...columns)).toContain('sleeper\tfalse\t3600\t2')
    const definitions = await tour.console.api('GET', 'definitions')
    expect(definitions).toMatchObject({ queues: [{ name: 'mqtt-subscription-sleeperqos1' }] })
    await deleteRow(/ünï.* connected/, 'Delete session')
    await until('the client is disconnected', async () => !online.connected)
    await ctl('delete_mqtt_session', 'sleeper')
    expect(await tour.console.api('GET', 'mqtt/sessions')).toEqual([])

    await tour.console.api('POST', 'definitions', definitions)
    const resumed = await connect('sleeper', PERSISTENT)
    onTestFinished(() => resumed.end(true))
    const message = new Promise((resolve) => resumed.on('message', (topic, _, { qos }) => resolve([topic, qos])))
    await resumed.publishAsync('v1.0/x', 'hello', { qos: 2 })
    expect(await message).toEqual(['v1.0/x', 2])
  })

  test('a device is found by its client id and diagnosed through another node, also after it has left', async () => {
    const device = await connect('Panel-7', { properties: { receiveMaximum: 1 } })
    await device.subscribeAsync('plant/+/temperature', { qos: 1 })
    device.handleMessage = () => {} // The device never acknowledges.
    const publisher = await connect('publisher')
    for (const line of ['a', 'b']) await publisher.publishAsync(`plant/${line}/temperature`, '20', { qos: 1 })
    await publisher.endAsync()
    await tour.open(['connections'], 'name=panel')
    await tour.page.getByRole('link', { name: 'Panel-7' }).click()
    await tour.page.getByRole('definition').getByRole('link', { name: 'Panel-7' }).click()
    for (const name of [/^plant\/\+\/temperature 1/, /^plant\/b\/temperature/, /^1 PUBACK/])
      await tour.page.getByRole('row', { name }).waitFor()
    await tour.inspect('mqtt session')
    expect(JSON.parse(await ctl('show_mqtt_session', 'Panel-7', '-q'))).toMatchObject({
      filters: [{ filter: 'plant/+/temperature', qos: 1 }],
      messages_waiting: 1,
      messages_unacknowledged: 1,
      last_disconnect: null,
    })
    device.stream.destroy()
    await tour.page.getByText('the network connection closed without DISCONNECT').waitFor()
    await tour.open(['mqtt'], 'name=panel')
    await tour.page.getByRole('row', { name: /^Panel-7 .*ended/ }).waitFor()
    expect(await ctl('list_mqtt_sessions', '--contains', 'PANEL', '--ended', 'name', '-s')).toBe('Panel-7\n')
  })

  test('retained messages are listed, counted and deleted', async () => {
    const client = await connect('publisher')
    for (const topic of ['home/door', 'home/window', AWKWARD])
      await client.publishAsync(topic, 'closed', { qos: 1, retain: true, properties: { messageExpiryInterval: 600 } })
    await client.endAsync()
    await tour.open(['mqtt-retained'])
    await tour.page.getByRole('row', { name: /^home\/door/ }).waitFor()
    await tour.inspect('mqtt retained')
    await tour.page.getByRole('link', { name: 'home/door' }).click()
    await tour.page.locator('pre', { hasText: 'closed' }).waitFor()
    await tour.inspect('mqtt retained message')
    expect(JSON.parse(await ctl('show_mqtt_retained', 'home/door', '-q'))).toMatchObject({ payload: 'closed', qos: 1 })
    await tour.open(['mqtt-retained'])
    const metrics = async () => (await fetch(`http://127.0.0.1:${ports['http/prometheus']}/metrics`)).text()
    await until('the messages are counted', async () => (await metrics()).includes('rabbitmq_mqtt_retained_messages 3'))
    await deleteRow(/ünï/, 'Delete message')
    expect(await ctl('list_mqtt_retained', '--filter', '+/door')).toMatch(/payload_bytes\nhome\/door\t1\t6\n$/)
    await expect(tour.console.api('GET', 'mqtt/retained?filter=a%2B')).rejects.toThrow(/400 .*topic filter/)
    expect(await ctl('delete_mqtt_retained', 'home/#')).toContain('Deleted 2 retained messages')
    expect(await tour.console.api('GET', 'mqtt/retained')).toEqual([])
  })
})
