import { expect, test } from 'vitest'
import { RESOURCES } from '../route-table.ts'
import { ROUTE_CHANGES } from './refused-changes.ts'

test('every described change belongs to a route', () => {
  const routes = Object.entries(RESOURCES).flatMap(([path, resource]) =>
    Object.keys(resource).map((method) => `${method} ${path}`),
  )
  expect(Object.keys(ROUTE_CHANGES).filter((route) => !routes.includes(route))).toEqual([])
})
