/** The history of changes and its audit lines, on a broker in this process. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'
import { startBroker } from '../index.ts'

const PATIENT = { timeout: 20_000 }

async function setUp() {
  const folder = mkdtempSync(join(tmpdir(), 'warren-audit-'))
  const broker = await startBroker({ settings: { 'log.audit.dir': folder }, http: true })
  onTestFinished(async () => {
    await broker.stop()
    rmSync(folder, { recursive: true, force: true })
  })
  const headers = { authorization: `Basic ${btoa('guest:guest')}`, 'content-type': 'application/json' }
  const api = (method, path, body?) =>
    fetch(`${broker.httpUrl}/api/${path}`, { method, headers, body: JSON.stringify(body) })
  const audit = () =>
    readdirSync(folder)
      .flatMap((file) => readFileSync(join(folder, file), 'utf8').split('\n').slice(0, -1))
      .map((line) => JSON.parse(line))
  return { broker, api, audit }
}

async function fill(url, names, options) {
  const connection = await connect(url)
  const channel = await connection.createConfirmChannel()
  for (const name of names) {
    await channel.assertQueue(name, options)
    channel.sendToQueue(name, Buffer.from('m'))
  }
  await channel.waitForConfirms()
  await connection.close()
}

test('a deletion has one change line, and its later count has another event name', async () => {
  const { broker, audit } = await setUp()
  await fill(broker.url, ['reply'], { exclusive: true })
  const lines = () =>
    audit()
      .filter(({ action }) => action === 'delete')
      .map(({ event, messages }) => [event, messages])
  await expect.poll(lines, PATIENT).toEqual([
    ['change', undefined],
    ['messages_deleted', 1],
  ])
})

test('the history of a deleted vhost can be listed, and counts the messages of all its queues', async () => {
  const { broker, api } = await setUp()
  await api('PUT', 'vhosts/v', {})
  await api('PUT', 'permissions/v/guest', { configure: '.*', write: '.*', read: '.*' })
  await fill(
    new URL('/v', broker.url).href,
    Array.from({ length: 103 }, (_, at) => `q${at}`),
    {},
  )
  await api('DELETE', 'vhosts/v')
  const changes = async () => (await (await api('GET', 'changes/v?limit=1000')).json()).changes
  const total = async () => (await changes()).reduce((sum, { messages }) => sum + messages, 0)
  await expect.poll(total, PATIENT).toBe(103)
  expect((await changes()).filter(({ action }) => action === 'purge')).toMatchObject([
    { kind: 'vhost', name: 'v', messages: 3, cause: 'vhost_deleted', user: 'guest' },
  ])
})

test('the messages of a stream count when its vhost is deleted', async () => {
  const { broker, api } = await setUp()
  await api('PUT', 'vhosts/v', {})
  await api('PUT', 'permissions/v/guest', { configure: '.*', write: '.*', read: '.*' })
  await fill(new URL('/v', broker.url).href, ['log'], { arguments: { 'x-queue-type': 'stream' } })
  await api('DELETE', 'vhosts/v')
  const newest = async () => (await (await api('GET', 'changes/v?name=log')).json()).changes[0]
  await expect.poll(newest, PATIENT).toMatchObject({ action: 'delete', messages: 1 })
})
