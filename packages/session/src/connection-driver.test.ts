import { expect, test, vi } from 'vitest'
import { TestTransport } from '../../amqp/test-support/test-transport.ts'
import { startBroker } from '../test-support/scripted-broker.ts'
import { PROTOCOL } from '../test-support/scripted-client.ts'
import { ConnectionDriver } from './connection-driver.ts'

async function start() {
  const { broker, time, run } = await startBroker()
  const transport = new TestTransport(time)
  const driver = new ConnectionDriver(
    broker,
    PROTOCOL,
    transport,
    { outputDrained() {}, tick() {}, output: {} },
    10_000,
  )
  const checkAt = (ms: number, stallMs = 0) => driver.check(time.nowMs() + ms, stallMs)
  return { broker, driver, transport, checkAt, run, time }
}

test('the traffic includes each read and the output that waits', async () => {
  const { driver } = await start()

  driver.received(10)
  driver.received(20)
  driver.output.append(Buffer.alloc(5))

  expect(driver.traffic).toMatchObject({ receivedBytes: 30, receivedCount: 2, sendPending: 5 })
})

test('a client is dead after its time without input, without the time that the node has stalled', async () => {
  const { driver, checkAt } = await start()
  driver.setHeartbeats(2, 0)

  expect(checkAt(2_000, 500)).toBe('nothing')
  expect(checkAt(2_500)).toBe('peerDead')
})

test('any input shows that the client is alive', async () => {
  const { driver, checkAt } = await start()
  driver.setHeartbeats(2, 0)

  driver.received(1)

  expect(checkAt(2_000)).toBe('nothing')
})

test('any output postpones the next heartbeat', async () => {
  const { driver, checkAt } = await start()
  driver.setHeartbeats(0, 4)
  checkAt(1_000)

  driver.output.append(Buffer.alloc(1))
  driver.output.flush()

  expect(checkAt(2_000)).toBe('nothing')
  expect(checkAt(3_000)).toBe('heartbeatDue')
})

test('reading pauses each time that a full output has taken too many responses, until it has drained', async () => {
  const { driver, transport, run } = await start()
  const megabyte = Buffer.alloc(1_048_576)
  transport.write = (_buffer, done) => pending.push(done)
  const pending: (() => void)[] = []

  for (let round = 0; round < 2; round += 1) {
    driver.pauseForResponses()
    expect(transport.isPaused).toBe(false)

    for (let n = 0; n < 100; n += 1) driver.output.appendView(megabyte)
    driver.pauseForResponses()
    driver.output.appendView(megabyte)
    driver.pauseForResponses()
    expect(transport.isPaused, 'after deliveries, and responses up to the limit').toBe(false)

    driver.output.append(Buffer.alloc(1))
    driver.pauseForResponses()
    driver.pauseForResponses()
    expect(transport.isPaused).toBe(true)

    for (const done of pending.splice(0)) done()
    run()
  }
  expect(transport.isPaused).toBe(false)
})

test('a waiting connection is read slowly only after its login, and outside an alarm (READ-2)', async () => {
  const { driver, transport, time } = await start()
  const { client } = driver
  transport.readSlowly = vi.fn()
  const isReadInNextRound = () => {
    transport.readSlowly.mockClear()
    time.advance(500)
    return transport.readSlowly.mock.calls.some(([, isReading]) => isReading)
  }
  client.reading.requestBegun()
  expect(isReadInNextRound(), 'before the login').toBe(false)

  client.session = { alarmReason: undefined, channels: [], grants: { recheck() {} } }
  expect(isReadInNextRound(), 'outside an alarm').toBe(true)

  client.session.alarmReason = 'low on memory'
  expect(isReadInNextRound(), 'during an alarm').toBe(false)
})

test('the input of a closed socket ends the deliveries, which would be lost', async () => {
  const { driver, transport } = await start()
  driver.received(1)
  expect(driver.output.hasCapacity(1)).toBe(true)

  transport.isSocketClosed = true
  driver.received(1)

  expect(driver.output.hasCapacity(1)).toBe(false)
})

test('a client that has used up a turn is not read until its deferred work is done', async () => {
  const { broker, driver, transport, run } = await start()
  const { scheduler } = broker.turn
  const read = (bytes: number) => {
    driver.received(bytes)
    driver.client.inputHandled(bytes)
  }
  const pausedDuringTask: boolean[] = []

  for (let round = 0; round < 2; round += 1) {
    read(10)
    expect(transport.isPaused).toBe(false)

    read(10_000_000)
    scheduler.defer(driver.client.work, () => pausedDuringTask.push(transport.isPaused))
    run()
  }

  expect(pausedDuringTask).toEqual([true, true])
})

test('a login that completes after the transport has closed changes no deadline', async () => {
  const { driver, checkAt } = await start()
  driver.client.reading.requestBegun()

  driver.transportClosed()
  driver.setHeartbeats(2, 1)
  driver.loggedIn()

  expect(driver.client.reading.isPaused).toBe(false)
  expect(driver.output.hasCapacity()).toBe(false)
  expect(checkAt(5_000)).toBe('nothing')
  expect(checkAt(10_000)).toBe('deadlinePassed')
})

test('a delayed refusal is sent once', async () => {
  const { driver, checkAt } = await start()

  driver.delayRefusal(() => {})

  expect(checkAt(3_000)).toBe('refused')
  expect(checkAt(3_500)).toBe('deadlinePassed')
})

test('the end of the output replaces the heartbeats and a delayed refusal with a deadline', async () => {
  const { driver, checkAt } = await start()
  const refuse = vi.fn()
  driver.setHeartbeats(2, 1)
  driver.delayRefusal(refuse)

  driver.end(5_000)

  expect(driver.output.hasCapacity()).toBe(false)
  expect(checkAt(4_000)).toBe('nothing')
  expect(checkAt(5_000)).toBe('deadlinePassed')
  expect(refuse).not.toHaveBeenCalled()
})

test('a client whose close has to wait gets no further deliveries (FINISH-1)', async () => {
  const { driver, checkAt } = await start()
  driver.finishInput('orderly')
  expect(driver.output.hasCapacity()).toBe(true)

  checkAt(500)

  expect(driver.output.hasCapacity()).toBe(false)
})
