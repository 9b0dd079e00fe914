// The checks of the Helm chart that need no API server, and the generator of the plain manifest.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { environmentIn, passed, present, ROOT, run } from './programs.ts'

export const CHART = join(ROOT, 'deploy/helm/warren')
export const MANIFEST = join(ROOT, 'deploy/kubernetes/warren.yaml')
const HEADER = `# A three-node cluster with a volume for each node. See packages/docs/kubernetes.md.
# Generated from deploy/helm/warren by: npm run soak -- containers --write-manifest
`

/** Text that would end a quoted value, start a comment or be read as a template, in YAML or in rabbitmq.conf. */
export const AWKWARD_LINE = `a" # '''b\\" {{ .c }}: [d] é \\`
export const AWKWARD_LINES = `${AWKWARD_LINE}\n---\nkind: Secret\n  hostNetwork: true`

/** Values that switch on every feature. */
export const ALL_FEATURES = {
  replicas: 4,
  tls: { enabled: true, existingSecret: 'certificate', verifyClients: true },
  interNodeTls: { enabled: true, existingSecret: 'certificate' },
  protocols: { mqtt: true, stomp: true, stream: true, webAmqp: true, webMqtt: true, webStomp: true },
  extraPlugins: ['rabbitmq_event_exchange'],
  configuration: { cluster_name: AWKWARD_LINE, max_message_size: 20_000_000, log: { connection: { level: 'info' } } },
  advancedConfig: { inline: '[{rabbit, [{channel_max, 470}]}].' },
  existingConfigurationSecret: 'settings',
  definitions: {
    inline: {
      vhosts: [{ name: '/' }],
      queues: [{ vhost: '/', name: 'defined', arguments: { 'x-queue-type': 'quorum' } }],
      policies: [
        { vhost: '/', name: 'ha', pattern: '^mirrored', definition: { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' } },
      ],
    },
  },
  spread: { zones: 'required', machines: 'required' },
  networkPolicy: { enabled: true, clients: [{ podSelector: { matchLabels: { app: 'shop' } } }] },
  serviceMonitor: { enabled: true },
  prometheusRule: { enabled: true },
  service: { annotations: { note: AWKWARD_LINES } },
  podServices: { enabled: true, annotations: { note: AWKWARD_LINES } },
  ingress: {
    enabled: true,
    host: 'warren.example.org',
    tlsSecret: 'certificate',
    annotations: { note: AWKWARD_LINES },
  },
  backup: { enabled: true, existingClaim: 'backups', timeZone: 'Etc/UTC', arguments: ['--vhost', AWKWARD_LINE] },
  jobs: { podAnnotations: { note: AWKWARD_LINES } },
  startupProbe: { enabled: true },
  podAnnotations: { note: AWKWARD_LINES },
  podLabels: { 'app.kubernetes.io/name': 'other' },
}

const TLS = { enabled: true, existingSecret: 'certificate' }
const JOINING_SITE = { name: 'west', joinSite: 'east', joinNodes: ['rabbit@east-0.east-nodes'] }
const REFUSED: readonly (readonly [values: object, error: RegExp])[] = [
  [{ replica: 5 }, /replica/],
  [{ tls: { enable: true } }, /enable/],
  [{ tls: { enabled: true } }, /must be set together/],
  [{ interNodeTls: { existingSecret: 'certificate' } }, /must be set together/],
  [{ tls: { ...TLS, verifyClients: true, plainListeners: true } }, /without a certificate/],
  [{ tls: TLS, configuration: { 'listeners.tcp.1': 5672 } }, /sets listeners.tcp.1 itself/],
  [{ tls: { ...TLS, verifyClients: true }, configuration: { 'ssl_options.verify': 'verify_none' } }, /itself/],
  [{ configuration: { cluster_name: 'a\nloopback_users = none' } }, /cluster_name/],
  [{ configuration: { cluster_name: '$(RABBITMQ_ERLANG_COOKIE)' } }, /cluster_name/],
  [{ configuration: { 'heartbeat = 1\ncluster_name': 'a' } }, /heartbeat = 1/],
  [{ extraPlugins: ['a].\n[rabbitmq_mqtt'] }, /extraPlugins/],
  [{ image: { tag: '1\n          command: [sh]' } }, /tag/],
  [{ networkPolicy: { clients: [{ podSelector: {} }] } }, /set networkPolicy.enabled/],
  [{ networkPolicy: { enabled: true, clients: [{ podSelector: { matchLabel: { a: 'b' } } }] } }, /matchLabel/],
  [{ networkPolicy: { enabled: true, egress: [{ to: [] }] } }, /egress/],
  [{ zone: { byOrdinal: ['a', 'b'] } }, /each of the 3 pods/],
  [{ configuration: { hearbeat: 30 } }, /hearbeat is not a key/],
  [{ configuration: { listeners: { tcp: { default: 5673 } } } }, /sets listeners.tcp.default itself/],
  [{ configuration: { log: { console: { level: 'info\nloopback_users = none' } } } }, /log.console.level/],
  [{ storage: { enabled: false } }, /needs replicas: 1/],
  [{ auth: { existingSecret: 'warren', password: 'secret' } }, /no effect with auth.existingSecret/],
  [{ service: { nodePorts: { amqp: 30672 } } }, /type NodePort/],
  [{ service: { type: 'NodePort', nodePorts: { mqtt: 31883 } } }, /no port named mqtt/],
  [{ podServices: { enabled: true, byOrdinal: [{}] } }, /each of the 3 pods/],
  [{ backup: { enabled: true } }, /needs backup.existingClaim/],
  [{ livenessProbe: { httpGet: { path: '/', port: 15672 } } }, /only for readinessProbe/],
  [{ readinessProbe: { enabled: false } }, /cannot be disabled/],
  [{ site: { name: 'west', joinSite: 'east' } }, /must be set together/],
  [{ site: { ...JOINING_SITE, name: 'east' } }, /another site/],
  [{ site: JOINING_SITE }, /needs the cookie/],
  [{ site: { name: 'east' }, networkPolicy: { enabled: true } }, /site.networkPeers/],
  [{ site: { name: 'east\nloopback_users = none' } }, /site/],
  [{ finishUpgrade: { enabled: 'false' } }, /finishUpgrade/],
  [{ jobs: null }, /--reset-then-reuse-values/],
]

export function render(folder: string, values: object): Promise<string> {
  return run(
    ['helm', 'template', 'warren', CHART, '--skip-tests', '--values', '-'],
    environmentIn(folder),
    JSON.stringify(values),
  )
}

/** The text below a heading of the manual's page, up to the next heading. */
export function manualSection(heading: string): string {
  const sections = readFileSync(join(ROOT, 'packages/docs/kubernetes.md'), 'utf8').split(/^##+ /m)
  return present(
    sections.find((section) => section.startsWith(`${heading}\n`)),
    `the section "${heading}"`,
  )
}

/** Existing installations of the manifest take their credentials from the Secret `warren`. */
async function plainManifest(folder: string): Promise<string> {
  const rendered = await render(folder, { auth: { existingSecret: 'warren' } })
  return (
    HEADER +
    rendered
      .replace(/^# Source: .*\n/gm, '')
      .replace(/^---\n/, '')
      .replace(/\n\n+/g, '\n')
  )
}

export async function writeManifest(folder: string): Promise<void> {
  writeFileSync(MANIFEST, await plainManifest(folder))
}

function podTemplateOf(rendered = ''): string {
  return present(/^ {2}template:$.*?^ {2}volumeClaimTemplates:$/ms.exec(rendered)?.[0], 'the pod template')
}

export async function checkChart(folder: string): Promise<void> {
  const file = join(folder, 'values.json')
  for (const values of [{}, ALL_FEATURES]) {
    writeFileSync(file, JSON.stringify(values))
    await run(['helm', 'lint', '--strict', CHART, '--values', file], environmentIn(folder))
  }
  passed('helm lint --strict: with the defaults, and with every feature')
  const isCurrent = readFileSync(MANIFEST, 'utf8') === (await plainManifest(folder))
  assert(isCurrent, `${MANIFEST} is out of date: run npm run soak -- containers --write-manifest`)
  passed('the plain manifest is current')
  const [three, two] = await Promise.all([3, 2].map((replicas) => render(folder, { ...ALL_FEATURES, replicas })))
  assert.equal(podTemplateOf(two), podTemplateOf(three))
  passed('changing the number of replicas restarts no pod')
  await checkValues(folder)
  await checkStandbySite(folder)
  await checkNodeGroups(folder)
  await checkFinishUpgrade(folder)
  const overHttp = await render(folder, { readinessProbe: { httpGet: { path: '/ready', port: 15672 } } })
  assert.match(overHttp, /readinessProbe:\s+httpGet:\s+path: \/ready/)
  for (const [values, error] of REFUSED) await assert.rejects(render(folder, values), error, JSON.stringify(values))
  passed(`${REFUSED.length} misspelt, unsafe or injecting values are refused`)
}

async function checkStandbySite(folder: string): Promise<void> {
  const site = { ...JOINING_SITE, networkPeers: [{ ipBlock: { cidr: '192.0.2.0/24' } }] }
  const values = { site, auth: { password: 'secret', cookie: 'COOKIE' }, networkPolicy: { enabled: true } }
  const [three = '', one] = await Promise.all([3, 1].map((replicas) => render(folder, { ...values, replicas })))
  assert.match(three, /cluster_site = west/)
  assert.match(three, /primary_site = east\s+cluster_formation.classic_config.nodes.1 = rabbit@east-0.east-nodes/)
  assert.match(three, /readinessProbe:.*check_port_listener 5672.*is_standby.*timeoutSeconds: 10/s)
  assert.equal(three.match(/192\.0\.2\.0/g)?.length, 2, 'ingress and egress for the other site')
  assert.equal(podTemplateOf(one), podTemplateOf(three))
  passed('a standby release joins the other site, and its pods become ready without a client port')
}

async function checkNodeGroups(folder: string): Promise<void> {
  const rendered = await render(folder, { configuration: { nodes_per_machine: 4 }, networkPolicy: { enabled: true } })
  assert.match(rendered, /^ +nodes_per_machine = 4$/m)
  assert.equal(rendered.match(/"port":25675/g)?.length, 2, 'ingress and egress for the additional nodes')
  passed('the network policy allows the inter-node ports of node groups')
}

async function checkFinishUpgrade(folder: string): Promise<void> {
  const jobOf = async (values: object) =>
    /^kind: Job\nmetadata:\n {2}name: (.{1,63})$/m.exec(await render(folder, values))?.[1]
  const requested = { finishUpgrade: { enabled: true }, fullnameOverride: 'w'.repeat(52) }
  assert.equal(await jobOf({}), undefined, 'no Job by default')
  assert.equal(await jobOf({ ...requested, replicas: 0 }), undefined, 'no Job without nodes')
  assert.notEqual(present(await jobOf(requested), 'the Job'), await jobOf({ ...requested, image: { tag: 'next' } }))
  passed('feature flags are enabled only on request, by a new Job for each image')
}

async function checkValues(folder: string): Promise<void> {
  const values = {
    auth: { password: 'secret', cookie: 'COOKIE' },
    configuration: {
      cluster_formation: { discovery_retry_limit: 47 },
      'default_users.a\\.b.tags': 'monitoring',
      'auth_backends.1': 'internal',
    },
    updateStrategy: { type: 'OnDelete' },
    livenessProbe: { enabled: false },
    protocols: { stream: true },
    podServices: {
      enabled: true,
      type: 'NodePort',
      byOrdinal: [{}, { advertisedHost: 'one.example.org', nodePorts: { stream: 30551 } }, {}],
    },
  }
  const [rendered, again] = await Promise.all([render(folder, values), render(folder, values)])
  assert.equal(rendered, again, 'a fixed password and cookie')
  assert.deepEqual(rendered.match(/discovery_retry_limit = .*/g), ['discovery_retry_limit = 47'])
  assert.match(
    rendered,
    /-1\.service\.conf: \|\s+stream.advertised_host = one.example.org\s+stream.advertised_port = 30551/,
  )
  assert.doesNotMatch(rendered, /livenessProbe|rollingUpdate/)
  passed('nested keys override the defaults, and fixed credentials render the same each time')
}
