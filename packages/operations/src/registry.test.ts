// Mistakes in a declaration that the types cannot catch.
import { expect, test } from 'vitest'
import { ACTIONS } from './registry.ts'

const COMMANDS = ACTIONS.flatMap((action) => (action.commands ?? []).map((command) => ({ action, command })))

test('no two commands have the same name', () => {
  const names = COMMANDS.flatMap(({ command: { name, aliases = [], sentAs = name } }) => [
    ...new Set([name, sentAs, ...aliases]),
  ])
  expect(names.filter((name, at) => names.indexOf(name) !== at)).toEqual([])
})

test('every argument, option and fixed value reaches an input field, unless an adapter reads it', () => {
  const camelCase = (flags: string) =>
    /--([\w-]+)/.exec(flags)[1].replace(/-(\w)/g, (_, letter) => letter.toUpperCase())
  const incomplete = COMMANDS.filter(({ action, command }) => {
    const fields = [
      ...(command.arguments ?? []).map(({ name, field = name }) => field),
      ...(command.options ?? []).map(({ flags, field = camelCase(flags) }) => field),
      ...Object.keys(command.fixed ?? {}),
    ]
    return fields.some((field) => !(field in action.input.shape))
  })
  expect(incomplete.map(({ command }) => command.name).sort()).toEqual([
    ...['add_super_stream', 'cancel_scheduled_messages', 'clear_user_limits'],
    ...['grow', 'import_definitions', 'list_stream_tracking', 'move_messages', 'redrive', 'restore_dropped'],
    ...['set_user_limits', 'set_vhost_limits', 'shrink'],
  ])
})

test('a permission names only a subject that its action has, and documents its other resources', () => {
  const wrong = ACTIONS.filter((action) => {
    const { queue, exchange, resources, text } = action.permission
    const subject = 'queueOf' in action ? 'exchange' : 'takesQueue' in action ? 'queue' : undefined
    const isUnchecked =
      (queue !== undefined && subject !== 'queue') || (exchange !== undefined && subject !== 'exchange')
    return isUnchecked || (resources !== undefined && text === undefined)
  })
  expect(wrong.map(({ name }) => name)).toEqual([])
})

test('a route takes its vhost from the path, where the API checks it, unless the action checks it', () => {
  const elsewhere = ACTIONS.filter(
    ({ route, input, permission }) =>
      'vhost' in input.shape && permission.tag !== 'administrator' && route?.at.includes('/:vhost') === false,
  )
  // `checkPermission` only tells users about themselves.
  expect(elsewhere.map(({ name }) => name)).toEqual(['checkPermission', 'muteFinding'])
})
