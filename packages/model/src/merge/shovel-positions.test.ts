import { expect, test } from 'vitest'
import { clearParameter, clusterAfter, merged, setParameter } from '../builders.arbitrary.ts'
import { SHOVEL, SHOVEL_ID, SHOVEL_PROGRESS } from '../schema/parameters.ts'
import { Partition } from './partition.arbitrary.ts'
import { withPositionsFirst } from './shovel-positions.ts'

const place = (component: string) => ({ component, vhost: '/', name: 's' })
const set = (component: string, value = '1') => ({ kind: 'setParameter', ...place(component), value })

test('a shovel from the losing side has its position and its id from the moment that it exists', () => {
  const partition = Partition.after()
  for (const component of [SHOVEL, SHOVEL_PROGRESS, SHOVEL_ID]) partition.lost.do(set(component))
  const states = partition.prepare().proposed.map((command) => {
    partition.won.apply(command)
    return [SHOVEL, SHOVEL_PROGRESS, SHOVEL_ID].map(
      (component) => partition.won.metadata.parameter(place(component))?.value,
    )
  })
  expect(states.find(([shovel]) => shovel !== undefined)).toEqual(['1', '1', '1'])
})

test.each([
  ['only run', [SHOVEL_PROGRESS]],
  ['changed', [SHOVEL, SHOVEL_PROGRESS]],
])('a deleted shovel leaves no position, although the losing side has %s it', (_, components) => {
  const partition = Partition.after(set(SHOVEL))
  for (const component of components) partition.lost.do(set(component, '2'))
  partition.won.do({ kind: 'clearParameter', ...place(SHOVEL) })
  partition.merge()
  expect(partition.won.metadata.parameter(place(SHOVEL_PROGRESS))).toBeUndefined()
})

test('a position is merged on its own if this side has the shovel', () => {
  const definitions = [merged(setParameter(SHOVEL_PROGRESS, 's'))]

  expect(withPositionsFirst(clusterAfter([setParameter(SHOVEL, 's')]).state, definitions)).toEqual(definitions)
})

test('the removal of a position is merged without its shovel', () => {
  const definitions = [merged(clearParameter(SHOVEL_PROGRESS, 's'))]

  expect(withPositionsFirst(clusterAfter().state, definitions)).toEqual(definitions)
})
