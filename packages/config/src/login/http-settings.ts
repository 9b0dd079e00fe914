/** The `http` backend: RabbitMQ's keys `auth_http.*`. */

import { type OutgoingTls, outgoingTlsOf, outgoingTlsSettings } from '../tls/outgoing-tls.ts'
import type { TlsDependencies } from '../tls/tls-options.ts'
import { duration } from '../values/amount.ts'
import { single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, oneOf } from '../values/setting-type.ts'
import { ADDRESS } from './oauth2-settings.ts'

// A URL may contain credentials, so an invalid one is not quoted in the error.
const path = (name: string, text: string) =>
  single({
    key: `auth_http.${name}_path`,
    type: ADDRESS,
    default: `http://localhost:8000/auth/${name}`,
    text,
    isSecret: true,
  })

export const HTTP_BACKEND_SETTINGS = {
  authHttpMethod: single<'GET' | 'POST'>({
    key: 'auth_http.http_method',
    type: oneOf({ get: 'GET', post: 'POST' }, 'GET'),
    default: 'GET',
    defaultText: '`get`',
    text: 'The HTTP method. `post` keeps passwords out of the access log of the service.',
  }),
  authHttpUser: path(
    'user',
    'Receives username and password. Responds with `allow`, optionally followed by tags, or `deny`.',
  ),
  authHttpVhost: path('vhost', 'Receives username, vhost, ip and tags.'),
  authHttpResource: path(
    'resource',
    'Receives username, vhost, resource (queue or exchange), name, permission and tags.',
  ),
  authHttpTopic: path('topic', 'Receives the parameters of `resource_path` and routing_key, for topic exchanges.'),
  authHttpTimeoutMs: single({
    key: 'auth_http.request_timeout',
    aliases: ['auth_http.connection_timeout'],
    type: duration('ms', 1, 86_400_000, 15_000),
    default: 15_000,
    text: 'The timeout of each request. A login that times out is refused.',
  }),
  authHttpDiscloses: single({
    key: 'auth_http.authorization_failure_disclosure',
    type: BOOLEAN,
    default: false,
    isLenient: true,
    text: "Whether a client's error includes the reason of a response `deny REASON`, up to 200 characters. The reason for a failed login is never disclosed.",
  }),
  ...outgoingTlsSettings('authHttpTls', 'auth_http.ssl_options'),
}

export interface HttpBackendConfig {
  readonly method: 'GET' | 'POST'
  readonly paths: Readonly<Record<'user' | 'vhost' | 'resource' | 'topic', string>>
  readonly timeoutMs: number
  readonly disclosesReasons: boolean
  readonly tls: OutgoingTls
}

export function httpBackendOf(
  values: ValuesOf<typeof HTTP_BACKEND_SETTINGS>,
  dependencies: TlsDependencies,
): HttpBackendConfig {
  const { authHttpUser: user, authHttpVhost: vhost, authHttpResource: resource, authHttpTopic: topic } = values
  return Object.freeze({
    method: values.authHttpMethod,
    timeoutMs: values.authHttpTimeoutMs,
    paths: Object.freeze({ user, vhost, resource, topic }),
    disclosesReasons: values.authHttpDiscloses,
    tls: outgoingTlsOf('authHttpTls', 'auth_http.ssl_options', values, dependencies),
  })
}
