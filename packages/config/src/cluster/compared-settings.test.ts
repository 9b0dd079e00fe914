import { expect, test } from 'vitest'
import { settingsTable } from '../schema.ts'
import { COMPARED_KEYS, comparedSettingsOf } from './compared-settings.ts'

const TABLE = settingsTable('host')

test('every compared key is a setting without a secret', () => {
  const keys = Object.values(TABLE).flatMap(({ key, isSecret }) => (isSecret ? [] : key))
  expect(COMPARED_KEYS.filter((key) => !keys.includes(key))).toEqual([])
})

test('every setting that should be the same on all nodes is compared', () => {
  const keys = Object.values(TABLE).flatMap(({ key, text }) => (/the same value/.test(text) ? key : []))
  expect(keys.filter((key) => !COMPARED_KEYS.includes(key))).toEqual([])
})

test('values are shown independently of the order of their lines', () => {
  const parametersMax = new Map(Object.entries({ shovel: 1, federation: 2 }))
  expect(comparedSettingsOf(TABLE, { netTicktimeSeconds: 60, parametersMax })).toMatchObject({
    net_ticktime: '60',
    vhost_max: 'none',
    'runtime_parameters.limits': 'federation = 2, shovel = 1',
  })
})
