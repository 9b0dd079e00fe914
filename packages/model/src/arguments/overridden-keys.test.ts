import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { overriddenPolicyKeys } from './queue-settings.ts'

test.each([
  [{ 'x-dead-letter-exchange': 'own' }, { 'dead-letter-exchange': 'common' }, ['dead-letter-exchange']],
  [{ 'x-dead-letter-exchange': 'same' }, { 'dead-letter-exchange': 'same' }, []],
  [{}, { 'dead-letter-exchange': 'common' }, []],
  [{ 'x-max-length': 5 }, { 'max-length': 10 }, ['max-length']],
  [{ 'x-max-length': 50 }, { 'max-length': 10 }, []],
  [{ 'x-expires-strategy': 'when-empty' }, { 'expires-strategy': 'drop' }, []],
  [{ 'x-overflow': 'drop-head' }, { overflow: 'reject-publish', 'overrides-x-overflow': true }, []],
])('the arguments %j override of the policy %j the keys %j', (table, definition, keys) => {
  expect(overriddenPolicyKeys(plainToTable(table), definition)).toEqual(keys)
})
