/** Whatever the files and variables hold, loading gives a configuration or a list of problems. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ADVANCED, type Given, load, MAIN } from '../test-support/config-fixture.ts'
import { type ErlangTerm, showErlangTerm } from './erlang/erlang-terms.ts'
import { settingsTable } from './schema.ts'

const RUNS = { seed: 20_261_226, numRuns: Number(process.env['WARREN_FUZZ_RUNS'] ?? 150) }
const VARIABLES = '/etc/rabbitmq/rabbitmq-env.conf'
const PLUGINS = '/etc/rabbitmq/enabled_plugins'

const MEMBERS = ['', '.1', '.a.b', '.1.authz', '.constructor', '.a.pattern']
const KEYS = Object.values(settingsTable('hare')).flatMap(({ kind, key }) =>
  key === undefined ? [] : kind === 'family' ? MEMBERS.map((member) => key + member) : [key],
)
const WORDS =
  `none true 0 -1 1.5 1e400 99999999999999999999 infinity 5GB 1m30s a@b ::1:5 ( [ ' " ''' # \\ $( $(A) $(<) $(heartbeat)
  encrypted: encrypted:AAAA {encrypted,x} http://h ldap cache oauth2 constructor __proto__ toString \0 \ud800 \uFFFD é . = ; \` \${`.split(
    /\s+/,
  )
const NAMES = `tcp_listeners ssl_listeners ssl_options auth_backends loopback_users default_permissions default_users
  default_policies operator default_limits vhosts pattern tags cluster_nodes cluster_partition_handling disk_free_limit log
  console formatter ciphers crl_cache sni_hosts certfile ip listener tcp_config key_config signing_keys scope_aliases map
  resource_servers tag_queries other_bind config_entry_decoder passphrase cipher hash iterations encrypted file shovels source
  destination sources destinations uris queue declarations queue.declare arguments publish_properties publish_fields`.split(
  /\s+/,
)
const APPLICATIONS = [
  'rabbit',
  'rabbit',
  'kernel',
  'rabbitmq_management',
  'rabbitmq_shovel',
  'rabbitmq_auth_backend_oauth2',
  'rabbitmq_auth_backend_ldap',
]

const word = fc.oneof(fc.constantFrom(...WORDS), fc.string({ unit: 'binary', maxLength: 5 }))
const noise = fc
  .array(fc.oneof(word, fc.constantFrom(' ', '\n', '\r', 'include ', 'NODENAME=', '-rabbit ')))
  .map((parts) => parts.join(''))
const line = fc.tuple(fc.constantFrom(...KEYS), word).map(([key, value]) => `${key} = ${value}`)
const { term } = fc.letrec<{ term: ErlangTerm; pairs: [string, ErlangTerm][] }>((tie) => ({
  pairs: fc.array(fc.tuple(fc.constantFrom(...NAMES), tie('term')), { maxLength: 3 }),
  term: fc.oneof(
    { maxDepth: 4 },
    fc.constantFrom(...WORDS, ...NAMES),
    fc.integer(),
    fc.array(tie('term'), { maxLength: 3 }),
    fc.array(tie('term'), { maxLength: 4 }).map((tuple) => ({ tuple })),
    tie('pairs').map((pairs) => pairs.map((tuple) => ({ tuple }))),
    tie('pairs').map((map) => ({ map })),
  ),
}))
const setting = fc
  .tuple(fc.constantFrom(...APPLICATIONS), fc.constantFrom(...NAMES), term)
  .map(([application, name, value]) => `{${application}, [{'${name}', ${showErlangTerm(value)}}]}`)

function expectVerdict(given: Given): void {
  const loaded = load(given)
  if (loaded.ok) expect(loaded.value.kind).toBe('config')
  else expect(loaded.error).toMatchObject({ exitCode: 78, problems: expect.arrayContaining([expect.any(String)]) })
}

test('rabbitmq.conf with awkward values for real keys', async () => {
  await fc.assert(
    fc.property(fc.array(line), (lines) => expectVerdict({ files: { [MAIN]: lines.join('\n') } })),
    RUNS,
  )
})

test('advanced.config with terms of any shape for real names', async () => {
  await fc.assert(
    fc.property(fc.array(setting), (all) => expectVerdict({ files: { [MAIN]: '', [ADVANCED]: `[${all}].` } })),
    RUNS,
  )
})

test('noise in every file and in the Erlang arguments', async () => {
  const files = fc.record({ [MAIN]: noise, [ADVANCED]: noise, [VARIABLES]: noise, [PLUGINS]: noise })
  const environment = fc.record({ RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: noise })
  await fc.assert(fc.property(fc.record({ files, environment }), expectVerdict), RUNS)
})

// A parser that backtracks, or takes quadratic time, needs a minute for one of these and fails by the test's timeout.
test.each(['%', ' ', '\n', '"', "'", '$(', '${a-', '\\', '[', '1', 'a.', '1s ', 'x=1\n', '#;'])(
  'a large file made of %j',
  (piece) => {
    const filler = piece.repeat(Math.floor(200_000 / piece.length))
    for (const start of ['', 'heartbeat = ', 'listeners.tcp.1 = ', "default_pass = '''"])
      expectVerdict({ files: { [MAIN]: `${start}${filler}!` } })
    expectVerdict({
      files: { [MAIN]: '', [ADVANCED]: `["${filler}`, [VARIABLES]: `A="${filler}`, [PLUGINS]: `${filler}!` },
    })
  },
)
