import { expect, test } from 'vitest'
import { parseBrokerAddress, shownAddress } from './broker-address.ts'

const parsed = (text: string, vhost?: string) => {
  const address = parseBrokerAddress(text, vhost)
  if (!address.ok) throw new Error(address.error)
  return address.value
}

test('without a host it is this cluster, and nobody in particular asks', () => {
  expect(parsed('amqp://')).toMatchObject({ host: undefined, vhost: '/', user: undefined, shown: 'amqp://' })
  expect(parsed('amqp:///shop')).toMatchObject({ host: undefined, vhost: 'shop', shown: 'amqp:///shop' })
  expect(parsed('amqp://', 'mine').vhost).toBe('mine')
})

test('credentials, vhost and options are read, and left out of what is shown', () => {
  const text = 'amqp://me%40home:p%C3%A4ss:%2F@[::1]:5673/%2Fa?heartbeat=5&connection_timeout=900'
  expect(parsed(text)).toMatchObject({
    user: 'me@home',
    password: 'päss:/',
    host: '::1',
    port: 5673,
    vhost: '/a',
    heartbeatSeconds: 5,
    timeoutMs: 900,
    tls: undefined,
    shown: 'amqp://[::1]:5673/%2Fa',
  })
  expect(shownAddress('amqp://a:b@host:99999/x?password=c')).toBe('amqp://host:99999/x')
})

test('the TLS options that an address omits are left to the node', () => {
  expect(parsed('amqps://h')).toMatchObject({ port: 5671, tls: { verifies: undefined, serverName: undefined } })
  const wishes = 'verify=verify_none&cacertfile=/ca%20x.pem&server_name_indication=disable&password=s'
  expect(parsed(`amqps://h?${wishes}`).tls).toMatchObject({
    verifies: false,
    caCertFile: '/ca x.pem',
    serverName: null,
    password: 's',
  })
})

test("faults have RabbitMQ's words", () => {
  const faults = {
    'amqp://h:99999': '{port_out_of_range,99999}',
    'http://h': '{unexpected_uri_scheme,"http"}',
    junk: '{unable_to_parse_uri,no_scheme}',
    'amqp://h/a/b': '{invalid_vhost,"a/b"}',
    'amqp://h/%zz': "{invalid_entitiy,['%',122,122]}",
    'amqp://h/b%': "{unterminated_entity,['%']}",
    'amqp://:5672': 'port_requires_host',
    'amqp://h?heartbeat=x': '{invalid_amqp_params_parameter,heartbeat,"x",[{"heartbeat","x"}],{not_an_integer,"x"}}',
  }
  for (const [text, term] of Object.entries(faults)) {
    const address = parseBrokerAddress(text)
    expect(address.ok ? '' : address.error).toBe(`"${text}" not a valid URI: {${term},"${text}"}`)
  }
})

test.each([
  ['amqp://h', { user: undefined, password: 'guest', amqp10: { mechanism: 'ANONYMOUS' } }],
  ['amqp://me@h', { user: 'me', password: 'guest' }],
  ['amqp://me:@h', { user: 'me', password: '' }],
  ['amqp://', { user: undefined, password: '' }],
])('the password of %s defaults as in RabbitMQ', (text, expected) => {
  expect(parsed(text)).toMatchObject(expected)
})

test.each([
  ['amqps://', 'tls_requires_host'],
  ['amqp://?hostname=vhost:other', 'hostname_requires_host'],
  ['amqp://h:0', '{port_out_of_range,0}'],
  ['amqp://h:1e3', '{port_out_of_range,1e3}'],
  ['amqp://h:', '{port_out_of_range,""}'],
  ['amqp://h/%4', "{unterminated_entity,['%',52]}"],
  ['amqp://h?port=1', '{parameter_unconfigurable_in_query,port,"1"}'],
  ['amqp://h?auth_mechanism=other', '{unknown_mechanism,"other"}'],
  ['amqps://h?verify=maybe', '{invalid_atom_parameter,"maybe"}'],
  ['amqps://h?fail_if_no_peer_cert=1', '{require_boolean,"1"}'],
])('the address %s is invalid because of %s', (text, reason) => {
  expect(() => parsed(text)).toThrow(reason)
})

test.each([
  ['amqp://h', { port: 5672 }],
  ['amqp://me@/v', { user: 'me', needsPassword: false }],
  ['amqp://me:@/v', { needsPassword: true }],
  ['amqp://me@h', { needsPassword: true }],
  ['amqp://?auth_mechanism=external', { mechanisms: ['PLAIN', 'AMQPLAIN'], amqp10: { mechanism: 'PLAIN' } }],
  ['amqps://h?depth=0&versions=tlsv1.3,tlsv1.2', { tls: { depth: 0, versions: ['TLSv1.2', 'TLSv1.3'] } }],
  ['amqp://h/v?hostname=vhost:v', { amqp10: { ignoredOption: undefined } }],
  ['amqps://h?depth=x&versions=tlsv1.1', { tls: { depth: undefined, versions: [] } }],
  ['amqp://h:65535', { port: 65_535 }],
  ['amqps://h?fail_if_no_peer_cert=true', { port: 5671 }],
  ['amqp://h?connection_timeout=0', { timeoutMs: 30_000 }],
  ['amqp://h?hostname', { amqp10: { hostname: 'h' } }],
])('the address %s has the settings %j', (text, settings) => {
  expect(parsed(text)).toMatchObject(settings)
})

test('a valid address is shown in its normal form', () => {
  expect(shownAddress('AMQP://ann:secret@h/shop#fragment')).toBe('amqp://h/shop')
})

test.each([
  ['amqp://ann:p@secret@h/v', 'amqp://h/v'],
  ['amqp://ann:12/secret@h', 'amqp://...@h'],
  ['amqp://ann:p/secret@h/v', 'amqp://h/v'],
  ['amqp://ann:secret?p@h', 'amqp://...'],
  ['amqps://h:5671/v?password=p@secret', 'amqps://...'],
  ['amqp://ann:12?secret@h', 'amqp://...'],
  ['amqp://ann:p@secret?p@h', 'amqp://...'],
  ['amqp://ann:12/p@secret?p@h', 'amqp://...'],
  ['amqp://h/team@shop', 'amqp://h/team@shop'],
])('%s is shown as %s', (text, shown) => {
  expect(shownAddress(text)).toBe(shown)
})

test('an unencoded @ is part of the password', () => {
  expect(parsed('amqp://ann:p@secret@h')).toMatchObject({ password: 'p@secret', host: 'h' })
})

test('a second @ does not make a stored address local, because access to its vhost was never checked', () => {
  expect(parsed('amqp://ann@h@/v').host).toBeDefined()
})

test('auth_mechanism=constructor is unknown', () => {
  expect(() => parsed('amqp://h?auth_mechanism=constructor')).toThrow('unknown_mechanism')
})

test.each(['amqp://ann:12/secret@h', 'amqp://ann:p@ss/word@h', 'amqp://ann:12#secret@h'])(
  'the parsed address %s shows no part of its password',
  (text) => {
    expect(parsed(text).shown).toBe('amqp://...@h')
  },
)

test.each([
  ['amqp://h:5672/team@shop', 'amqp://h:5672/team@shop'],
  ['amqp://ann:secret@h/team@shop?heartbeat=5', 'amqp://h/team@shop'],
])('%s is identified as %s in message headers', (text, uri) => {
  expect(parsed(text).uri).toBe(uri)
})

test.each([
  ['amqp://ann:secret@h:0', 'amqp://h:0', 'port_out_of_range'],
  ['amqp://ann:secret/p@h', 'amqp://h', 'port_out_of_range'],
  ['amqp://ann:secret#p@h', 'amqp://h', 'port_out_of_range'],
  ['amqp://ann:secret?p@h', 'amqp://...', 'port_out_of_range'],
  ['amqp://ann:12/a "secret"@h/v', 'amqp://h/v', 'invalid_vhost'],
  ['amqp://ann:%secret@h', 'amqp://h', 'invalid_entitiy'],
  ['amqps://h?password=secret&heartbeat=x', 'amqps://h', 'invalid_amqp_params_parameter'],
  ['amqps://h:5671&password=secret', 'amqps://h:5671', 'port_out_of_range'],
  ['ann:secret@h', 'h', 'unexpected_uri_scheme'],
])('the error for %s repeats no part of its password', (text, shown, kind) => {
  expect(parseBrokerAddress(text)).toEqual({ ok: false, error: `"${shown}" not a valid URI: {${kind},"${shown}"}` })
})
