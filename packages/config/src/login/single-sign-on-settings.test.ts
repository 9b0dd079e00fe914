import { expect, test } from 'vitest'
import { config, problems, warnings } from '../../test-support/config-fixture.ts'

const BASE = `auth_backends.1 = oauth2
auth_oauth2.issuer = https://login.example.org
auth_oauth2.resource_servers.1.id = production
auth_oauth2.resource_servers.2.id = staging
auth_oauth2.resource_servers.2.oauth_provider_id = second
auth_oauth2.oauth_providers.second.issuer = https://second.example.org
management.oauth_enabled = true
management.oauth_client_id = console
management.oauth_scopes = openid
`
const resources = (...lines: readonly string[]): string =>
  BASE + lines.map((line) => `management.oauth_resource_servers.${line}`).join('\n')

test("the console signs in to the first resource server that is not disabled, with that server's options", () => {
  const given = resources(
    '1.id = production',
    '1.disabled = true',
    '2.id = staging',
    '2.oauth_client_id = staging-console',
    '2.oauth_token_endpoint_params.tenant = a',
  )
  expect(warnings(given)).toEqual([])
  expect(config(given).singleSignOn).toMatchObject({
    clientId: 'staging-console',
    provider: 'https://second.example.org',
    scopes: 'openid',
    parameters: new Map([['audience', 'staging']]),
    tokenParameters: new Map([['tenant', 'a']]),
  })
})

test('single sign-on is off when every resource server is disabled', () => {
  expect(config(resources('production.disabled = true', 'staging.disabled = true')).singleSignOn).toBeUndefined()
})

test('a warning says which of several resource servers the console uses', () => {
  expect(warnings(resources('staging.oauth_scopes = openid'))).toEqual([expect.stringContaining('only to "staging"')])
})

test('an invalid option prevents the start', () => {
  expect(problems(resources('1.disabled = maybe'))).toEqual([expect.stringContaining('resource_servers.1.disabled')])
})

test('a misspelt option prevents the start', () => {
  expect(problems(resources('production.disable = true'))).toEqual([
    expect.stringContaining('resource_servers.production.disable: unknown key'),
  ])
})
