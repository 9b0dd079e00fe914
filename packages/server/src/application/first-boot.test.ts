import { type Command, Metadata } from '@warren/model'
import { expect, test } from 'vitest'
import { config } from '../../../config/test-support/config-fixture.ts'
import { type FirstBootDefaults, firstBootCommands } from './first-boot.ts'

const DEFAULTS: FirstBootDefaults = config('')

/** What a new cluster has after its first boot. */
function firstBoot(defaults: Partial<FirstBootDefaults>) {
  const metadata = new Metadata()
  const bootstrap: Command = { kind: 'bootstrap', clusterName: 'c', guestPasswordHash: 'guest' }
  const commands = [bootstrap, ...firstBootCommands({ ...DEFAULTS, ...defaults }, (password) => `hash of ${password}`)]
  commands.forEach((command, at) => {
    const { outcome } = metadata.apply(at + 1, { proposer: 'test', sequence: at + 1, floor: at, command })
    if (!outcome.ok) throw new Error(`${command.kind}: ${outcome.error.kind}`)
  })
  return {
    vhosts: Array.from(metadata.vhosts(), ({ name }) => name),
    users: [...metadata.users()],
    permissions: [...metadata.permissions()],
  }
}

test('without settings there are guest and /', () => {
  expect(firstBoot({})).toEqual({
    vhosts: ['/'],
    users: [{ name: 'guest', passwordHash: 'guest', tags: ['administrator'] }],
    permissions: [{ user: 'guest', vhost: '/', configure: '.*', write: '.*', read: '.*' }],
  })
})

test('default_user and default_vhost take the places of guest and /', () => {
  const permissions = { configure: '^app', write: '', read: '.*' }
  const asked = { defaultUser: 'app', defaultPassword: 's3cret', defaultVhost: 'shop', defaultUserTags: ['monitoring'] }
  expect(firstBoot({ ...asked, defaultPermissions: permissions })).toEqual({
    vhosts: ['shop'],
    users: [{ name: 'app', passwordHash: 'hash of s3cret', tags: ['monitoring'] }],
    permissions: [{ user: 'app', vhost: 'shop', ...permissions }],
  })
})

test('guest may be kept in another vhost, with other tags', () => {
  expect(firstBoot({ defaultVhost: 'shop', defaultUserTags: [] })).toMatchObject({
    vhosts: ['shop'],
    users: [{ name: 'guest', tags: [] }],
    permissions: [{ user: 'guest', vhost: 'shop' }],
  })
})

test.each(['', 'default_pass = s3cret', 'default_user = app'])('with definitions and %j there is no user', (line) => {
  expect(firstBoot(config(`load_definitions = /d.json\n${line}`))).toEqual({
    vhosts: ['/'],
    users: [],
    permissions: [],
  })
})

test('a default user with a name and a password of its own is created beside the definitions', () => {
  const given = config('load_definitions = /d.json\ndefault_user = app\ndefault_pass = s3cret')
  expect(firstBoot(given).users).toMatchObject([{ name: 'app' }])
})

test('the credential validator applies to the default password', () => {
  const rule =
    'credential_validator.validation_backend = rabbit_credential_validator_min_password_length\ncredential_validator.min_length = 6'
  expect(() => firstBoot(config(rule))).toThrow('minimum required password length is 6')
  expect(firstBoot(config(`${rule}\ndefault_pass = s3cret`)).users).toHaveLength(1)
})

test('the default virtual host gets the default users', () => {
  expect(
    firstBoot(config('default_users.monitor.password = x\ndefault_users.monitor.write = ^$')).permissions,
  ).toContainEqual({
    user: 'monitor',
    vhost: '/',
    configure: '.*',
    write: '^$',
    read: '.*',
  })
})
