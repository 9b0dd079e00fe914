import { expect, test } from 'vitest'
import { declareQueue, hare } from '../metadata.arbitrary.ts'
import { Partition } from './partition.arbitrary.ts'

const USERS = ['al', 'bo', 'cy']
const addShop = { kind: 'addVhost', name: 'shop', description: '', tags: [] }
const deleteShop = { kind: 'deleteVhost', name: 'shop' }
const useShop = declareQueue('q', { vhost: 'shop', leader: hare })
const permit = (user, read = '.*') => ({ kind: 'setPermissions', user, vhost: 'shop', configure: '', write: '', read })
const permitted = ({ won }) => USERS.filter((user) => won.metadata.permission(user, 'shop') !== undefined)

function partitionWith(onLost, onWon = []) {
  const users = USERS.map((name) => ({ kind: 'addUser', name, passwordHash: 'hash', tags: [] }))
  const partition = Partition.after(...users, addShop, useShop, permit('al'), permit('bo'))
  for (const command of onLost) partition.lost.do(command)
  for (const command of onWon) partition.won.do(command)
  return partition
}

test.each([
  ['deleted it', [deleteShop], [], []],
  ['deleted it, and the winning side changed a permission', [deleteShop], [permit('al', 'q')], []],
  ['added it again for one user', [deleteShop, addShop, permit('bo')], [], ['bo']],
  ['deleted it, and the winning side replaced it', [deleteShop], [deleteShop, addShop, useShop, permit('al')], ['al']],
  ['deleted another', [addShop, deleteShop].map((command) => ({ ...command, name: 'other' })), [], ['al', 'bo']],
])('the permissions of a vhost in use, if the losing side %s (MERGE-5)', (_, onLost, onWon, expected) => {
  const partition = partitionWith(onLost, onWon)

  partition.merge()

  expect(permitted(partition)).toEqual(expected)
  expect(partition.won.metadata.queue('shop', 'q')).toBeDefined()
  expect(partition.prepare().revocations, 'no revocation is left').toEqual([])
})

test('a node that merges later does not revoke the permissions that were granted since (MERGE-5)', () => {
  const partition = partitionWith([deleteShop])
  partition.merge()
  for (const user of ['al', 'cy']) partition.won.do(permit(user))

  partition.merge()

  expect(permitted(partition)).toEqual(['al', 'cy'])
})
