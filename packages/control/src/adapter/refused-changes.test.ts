import { changeEntry, changeFacts } from '@warren/model'
import { ACTIONS } from '@warren/operations'
import { CHECKED_PREFIX } from '@warren/rpc'
import { expect, test } from 'vitest'
import { definedNode, queue } from '../../../operations/test-support/defined-node.ts'
import { run } from '../../test-support/fake-node.ts'
import { HAND_WRITTEN_COMMANDS } from '../control-commands.ts'
import { declaredCommands } from './action-command.ts'
import { COMMAND_CHANGES } from './refused-changes.ts'

function setUp() {
  const { node, app } = definedNode({ queues: [queue('q')] })
  const entries = []
  app.changes.report = (subject, { actor }, error) =>
    entries.push(changeFacts(changeEntry(subject, { atMs: 0, actor }, { node: node.name, serial: 1, error })))
  return { node, app, entries }
}

test('every described change belongs to a command', () => {
  const commands = { ...declaredCommands(ACTIONS), ...HAND_WRITTEN_COMMANDS }
  expect(Object.keys(COMMAND_CHANGES).filter((name) => !Object.hasOwn(commands, name))).toEqual([])
})

test.each([
  ['delete_queue', ['{tenant}.orders'], { action: 'delete', name: '{tenant}.orders' }],
  ['delete_queue', ['absent'], { action: 'delete', kind: 'queue', vhost: '/', name: 'absent', error: 'notFound' }],
  ['set_policy', ['p', '.*', '{'], { action: 'set', kind: 'policy', vhost: '/', name: 'p' }],
  ['clear_parameter', ['shovel', 's'], { kind: 'parameter', name: 's', detail: 'shovel', error: 'notFound' }],
  ['clear_password', ['nobody'], { action: 'change', kind: 'user', vhost: null, name: 'nobody' }],
])('a refused %s has one entry', async (command, words, entry) => {
  const { node, entries } = setUp()
  await run(node, command, words)

  expect(entries).toMatchObject([{ ...entry, outcome: 'refused', user: 'rmq-cli', protocol: 'ctl', client: command }])
})

test('the refused deletion of a protected vhost has an entry', async () => {
  const { node, entries } = setUp()
  await run(node, 'enable_vhost_deletion_protection', ['other'])
  await run(node, 'delete_vhost', ['other'])

  expect(entries).toMatchObject([{ action: 'delete', kind: 'vhost', vhost: null, name: 'other', error: 'protected' }])
})

test('only the detail names a vhost that does not exist', async () => {
  const { node, entries } = setUp()
  await run(node, 'purge_queue', ['q'], { vhost: 'invented' })

  expect(entries).toMatchObject([{ vhost: null, name: 'q', detail: "vhost 'invented'" }])
})

test('a refusal that the action has recorded gets no second entry', async () => {
  const { node, app, entries } = setUp()
  app.queueError = { kind: 'timeout' }
  await run(node, 'purge_queue', ['q'])

  expect(entries).toMatchObject([{ action: 'purge', outcome: 'unknown' }])
})

test('a change that a standby node does not submit is a refusal', async () => {
  const { node, app, entries } = setUp()
  app.isStandby = true
  await run(node, 'purge_queue', ['q'])

  expect(entries).toMatchObject([{ action: 'purge', outcome: 'refused', error: 'notSubmitted' }])
})

test.each([
  ['change_password', ['nobody', 'secret']],
  ['set_parameter', ['shovel', 's', '{"secret']],
  ['set_parameter', ['shovel', '{"password":"secret"}', 's']],
  ['set_global_parameter', ['{"password":"secret"}', 'name']],
  ['set_vhost_limits', ['{"secret']],
  ['import_definitions', ['{"secret']],
])('the entry of %s has no password or value', async (command, words) => {
  const { node, entries } = setUp()
  await run(node, command, words)

  expect(entries).toHaveLength(1)
  expect(JSON.stringify(entries)).not.toContain('secret')
})

test.each([
  ['a read-only command', 'list_user_permissions', ['nobody'], {}],
  ['a missing argument', 'set_policy', ['p'], {}],
  ['an invalid option', 'delete_queue', ['q'], { 'if-empty': 'perhaps' }],
  ['a dry run', `${CHECKED_PREFIX}delete_queue`, ['absent'], { 'dry-run': true }],
])('%s has no entry', async (_, command, words, options) => {
  const { node, entries } = setUp()
  const { reply } = await run(node, command, words, { options })

  expect(reply.kind).toBe('error')
  expect(entries).toEqual([])
})

test('a refused promotion has an entry, but its dry run has none', async () => {
  const { node, entries } = setUp()
  node.promoteSite = async () => ({ ok: false, error: { kind: 'notStandby' } })
  await run(node, 'promote_standby', [], { options: { 'dry-run': true } })
  await run(node, 'promote_standby', [], { options: { force: true } })

  expect(entries).toMatchObject([{ kind: 'cluster', detail: 'promotion', outcome: 'refused' }])
})
