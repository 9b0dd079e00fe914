import { ok } from '@warren/kernel'
import { defineAction } from '@warren/operations'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { withDeclaredRoutes } from './declared-routes.ts'
import { endpoint } from './endpoint.ts'

const OTHER = endpoint('management', 'Another route', () => ({ kind: 'empty', status: 204 }))

function routesOf(at: `${'GET' | 'POST'} /${string}`, written = {}) {
  const action = defineAction({
    name: 'sample',
    summary: 'A sample',
    input: z.object({ vhost: z.string(), topic: z.string(), limit: z.int().optional() }),
    permission: { tag: 'policymaker', resources: () => [], text: 'read the topic' },
    runsOn: 'thisNode',
    run: () => ok(undefined),
    route: { at, section: 'Samples', parameters: { name: 'topic' } },
  })
  return withDeclaredRoutes(written, [action])
}

test('the fields that the path lacks are the query of a GET and the body of a POST', () => {
  const { GET } = routesOf('GET /samples/:vhost/:name')['Samples']['/samples/:vhost/:name']
  expect(GET).toMatchObject({ needs: 'policymaker', permissions: 'read the topic', isStrict: true, status: [204] })
  expect([Object.keys(GET.query), GET.body]).toEqual([['limit'], undefined])
  const { POST } = routesOf('POST /samples/:vhost/:name')['Samples']['/samples/:vhost/:name']
  expect([POST.query, Object.keys(POST.body.shape)]).toEqual([{}, ['limit']])
})

test('a declared route joins the other methods of its path, and never replaces one', () => {
  const joined = routesOf('GET /samples', { Samples: { '/samples': { DELETE: OTHER } } })
  expect(Object.keys(joined['Samples']['/samples'])).toEqual(['GET', 'DELETE'])
  expect(() => routesOf('GET /samples', { Samples: { '/samples': { GET: OTHER } } })).toThrow('is taken')
  expect(() => routesOf('GET /samples', { Others: { '/samples': { DELETE: OTHER } } })).toThrow('another section')
})
