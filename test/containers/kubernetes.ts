// Installs, upgrades and scales the plain manifest and the chart on a real control plane, under Pod Security `restricted`.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { until } from '@warren/testkit/nodes'
import { FIRST_RELEASE } from '@warren/testkit/stored-data'
import { connect } from 'amqplib'
import { ALL_FEATURES, AWKWARD_LINE, AWKWARD_LINES, CHART, MANIFEST, manualSection, render } from './chart.ts'
import { ControlPlane, MACHINES } from './control-plane.ts'
import { type Container, type Image, Kubelet, podAddress } from './kubelet.ts'
import type { NetworkPolicy, Service, ServiceMonitor, StatefulSet } from './objects.ts'
import { passed, present, ROOT, run, WAIT_MS } from './programs.ts'

interface ClusterStatus {
  readonly cluster_name: string
  readonly disk_nodes: readonly string[]
  readonly failure_domains: { readonly domains: readonly { name: string; nodes: string[] }[] }
}

const MESSAGES = 100
const QUEUES = { quorum: { 'x-queue-type': 'quorum' }, mirrored: {} }

export async function checkKubernetes(folder: string, image: Image): Promise<void> {
  const authority = new Authority()
  const plane = new ControlPlane(folder, authority)
  try {
    await plane.start()
    await plane.addMachines()
    passed(`Kubernetes ${(await plane.call<{ gitVersion: string }>('GET', '/version')).gitVersion} is running`)
    for (const [name, check] of Object.entries({ manifest: checkManifest, chart: checkRelease })) {
      const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
      await plane.call('POST', '/api/v1/namespaces', { metadata: { name, labels } })
      const kubelet = new Kubelet(plane, name, image)
      const checked = check(new Namespace(name, plane, kubelet), authority).finally(() => kubelet.stop())
      await Promise.all([kubelet.run(), checked]).finally(() => kubelet.stop())
    }
  } finally {
    plane.stop()
    authority.remove()
  }
}

class Namespace {
  readonly name: string
  readonly plane: ControlPlane
  readonly kubelet: Kubelet

  constructor(name: string, plane: ControlPlane, kubelet: Kubelet) {
    this.name = name
    this.plane = plane
    this.kubelet = kubelet
  }

  kubectl(args: readonly string[], input?: string): Promise<string> {
    return this.plane.kubectl(['--namespace', this.name, ...args], input)
  }

  helm(command: string, values: object): Promise<string> {
    return this.plane.helm(
      [command, 'warren', CHART, '--namespace', this.name, '--values', '-'],
      JSON.stringify(values),
    )
  }

  get<Answer>(group: string, path: string): Promise<Answer> {
    return this.plane.call('GET', `${group}/namespaces/${this.name}/${path}`)
  }

  create(kind: string, object: object) {
    return this.plane.call('POST', `/api/v1/namespaces/${this.name}/${kind}`, object)
  }

  pod(ordinal: number): Container {
    return present(this.kubelet.containers.get(ordinal), `pod ${ordinal}`)
  }

  async ctl<Answer>(...args: readonly string[]): Promise<Answer> {
    return JSON.parse(await this.pod(0).exec('ctl', '--formatter', 'json', ...args))
  }

  async rolledOut(): Promise<void> {
    const isDone = async (): Promise<boolean> => {
      const { metadata, spec, status } = await this.get<StatefulSet>('/apis/apps/v1', 'statefulsets/warren')
      const counts = [
        status.replicas,
        status.updatedReplicas ?? 0,
        status.readyReplicas ?? 0,
        this.kubelet.containers.size,
      ]
      return status.observedGeneration === metadata.generation && counts.every((count) => count === spec.replicas)
    }
    try {
      await until('the rollout is complete', isDone, WAIT_MS)
    } catch (cause) {
      // A pod that was never scheduled has no log.
      throw new Error(`the rollout is stuck:\n${await this.kubectl(['get', 'events,pods,pvc'])}`, { cause })
    }
  }
}

/** Publishes with confirms. Returns the length of each queue afterwards. */
async function publish(url: string, count: number, tls?: object): Promise<number[]> {
  const connection = await connect(url, tls)
  const channel = await connection.createConfirmChannel()
  const lengths = []
  for (const [queue, settings] of Object.entries(QUEUES)) {
    await channel.assertQueue(queue, { arguments: settings })
    for (let number = 0; number < count; number += 1) channel.sendToQueue(queue, Buffer.from('m'), { persistent: true })
    await channel.waitForConfirms()
    lengths.push((await channel.checkQueue(queue)).messageCount)
  }
  await connection.close()
  return lengths
}

async function checkManifest(space: Namespace): Promise<void> {
  const stringData = { username: 'anna', password: 'secret', cookie: 'COOKIEOFTHISTEST' }
  await space.create('secrets', { metadata: { name: 'warren' }, stringData })
  const released = execFileSync('git', ['show', `${FIRST_RELEASE.commit}:deploy/kubernetes/warren.yaml`], { cwd: ROOT })
  await space.kubectl(['apply', '-f', '-'], released.toString())
  await space.rolledOut()
  const url = `amqp://anna:secret@${podAddress(2)}`
  await publish(url, MESSAGES)
  await space.kubectl(['apply', '-f', MANIFEST])
  await space.rolledOut()
  assert.deepEqual(await publish(url, 0), [MESSAGES, MESSAGES])
  passed('the manifest applies over the one of version 0.1.0, and the rollout keeps the messages')

  const { spec } = structuredClone(space.pod(0).pod)
  spec.containers[0].securityContext.allowPrivilegeEscalation = true
  await assert.rejects(
    space.create('pods', { metadata: { name: 'control' }, spec }),
    /violates PodSecurity .*restricted.*allowPrivilegeEscalation/,
  )
  passed('Pod Security admits these pods, and refuses the same pod with privilege escalation')

  // Once one pod has gone, the other two are each needed for the majority.
  await space.kubectl(['scale', 'statefulset/warren', '--replicas=2'])
  await space.rolledOut()
  await space.kubectl(['scale', 'statefulset/warren', '--replicas=0'])
  await space.rolledOut()
  passed('the pods of a degraded cluster stop together without waiting for each other')
}

async function checkRelease(space: Namespace, authority: Authority): Promise<void> {
  const tls = await createSecrets(space, authority)
  await createMonitoringKinds(space)
  await space.helm('install', ALL_FEATURES)
  await space.rolledOut()
  const credentials = await space.kubelet.secret('warren-auth')
  const url = (ordinal: number) => `amqps://admin:${credentials['password']}@${podAddress(ordinal)}`
  await publish(url(3), MESSAGES, tls)
  await assert.rejects(publish(url(3), 0, { ...tls, cert: undefined, key: undefined }))
  passed('helm install: four nodes form a cluster over TLS, and refuse a client without a certificate')
  await checkNodes(space)
  await checkObjects(space)

  // With pod 0 down, the cluster needs pod 3, which the controller replaces first.
  space.pod(0).process.kill('SIGKILL')
  await once(space.pod(0).process, 'exit')
  const isNoticed = async () =>
    /"running_nodes":\[[^\]]*warren-0/.exec(await space.pod(3).exec('ctl', 'cluster_status', '--formatter', 'json')) ===
    null
  await until('pod 0 is reported as down', isNoticed, WAIT_MS)
  const values = { ...ALL_FEATURES, zone: { byOrdinal: ['w', 'x', 'y', 'z'] } }
  const last = space.pod(3)
  await space.helm('upgrade', values)
  await until('pod 3 is terminating', () => last.isStopping, WAIT_MS)
  await assert.rejects(last.exec('ctl', '--timeout', '2', 'await_online_quorum_plus_one'), /time is up/)
  await publish(url(3), MESSAGES, tls)
  assert.equal(last.hook, undefined)
  space.pod(0).restart()
  await space.rolledOut()
  assert.equal(last.hook, 'ok')
  assert.deepEqual(await space.kubelet.secret('warren-auth'), credentials)
  assert.deepEqual(await publish(url(3), 0, tls), [2 * MESSAGES, 2 * MESSAGES])
  await checkDomains(space, (ordinal) => values.zone.byOrdinal[ordinal])
  passed('helm upgrade: the rollout waits for a node that is down, and keeps the messages, the password and the cookie')

  const secret = (await render(space.plane.folder, {})).split('---').find((text) => text.includes('kind: Secret'))
  await assert.rejects(space.kubectl(['apply', '-f', '-'], secret), /immutable/)
  await assert.rejects(space.helm('upgrade', { ...values, auth: { password: 'new' } }), /only to a new cluster/)
  passed('neither helm template nor a new value replaces the generated credentials')

  await assert.rejects(space.helm('upgrade', { ...values, replicas: 2 }), /one node at a time/)
  await space.helm('upgrade', { ...values, replicas: 3 })
  await space.rolledOut()
  await scaleDown(space)
  assert.deepEqual(await publish(url(0), 0, tls), [2 * MESSAGES, 2 * MESSAGES])
  passed("the manual's commands remove a node, and every quorum queue has three replicas again")
}

/** Returns the TLS options of a client. */
async function createSecrets(space: Namespace, authority: Authority): Promise<object> {
  const names = [0, 1, 2, 3].map((ordinal) => `DNS:warren-${ordinal}.warren-nodes`)
  authority.issue('nodes', { alternativeNames: ['DNS:warren', ...names].join() })
  const [ca, cert, key] = ['ca', 'nodes', 'nodes-key'].map((name) => readFileSync(authority.file(name), 'utf8'))
  const stringData = { 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key }
  await space.create('secrets', { metadata: { name: 'certificate' }, type: 'kubernetes.io/tls', stringData })
  await space.create('secrets', { metadata: { name: 'settings' }, stringData: { 'rabbitmq.conf': 'heartbeat = 47\n' } })
  return { ca, cert, key, servername: 'warren' }
}

/** These definitions accept any content, unlike those of the Prometheus Operator. */
async function createMonitoringKinds({ plane }: Namespace): Promise<void> {
  const group = 'monitoring.coreos.com'
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  for (const kind of ['ServiceMonitor', 'PrometheusRule']) {
    const plural = `${kind.toLowerCase()}s`
    await plane.call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: `${plural}.${group}` },
      spec: {
        group,
        scope: 'Namespaced',
        names: { kind, plural },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    })
    await until(
      `${kind} is served`,
      async () => Boolean(await plane.call('GET', `/apis/${group}/v1/${plural}`)),
      WAIT_MS,
    )
  }
}

async function checkNodes(space: Namespace): Promise<void> {
  const pod = space.pod(0)
  const { spec } = pod
  const sockets = await run(['ss', '-Hltn', 'src', podAddress(0)], process.env)
  const open = [...sockets.matchAll(/\d:(\d+) /g)].map(([, port]) => Number(port)).sort()
  assert.deepEqual(open, [15671, 15673, 15676, 15677, 15691, 25672, 5551, 5671, 61614, 8883])
  assert.deepEqual(open, spec.ports.map(({ containerPort }) => containerPort).sort())
  await pod.exec(...spec.livenessProbe.exec.command)
  assert.match(await pod.exec('ctl', 'environment'), /heartbeat\W+47\b/)
  assert.equal((await space.ctl<ClusterStatus>('cluster_status')).cluster_name, AWKWARD_LINE)
  await awaitThreeReplicas(space)
  passed('only the declared TLS ports are open; settings and definitions are in effect; awkward text stays text')
  const machines = [0, 1, 2, 3].map((ordinal) => space.pod(ordinal).pod.spec.nodeName)
  assert.deepEqual(machines.toSorted(), Object.keys(MACHINES))
  await checkDomains(space, (ordinal) => MACHINES[machines[ordinal] ?? ''])
  passed('the scheduler spreads the pods, and each node knows its zone and machine')
}

/** A node can be ready before its zone is committed. */
function checkDomains(space: Namespace, zoneOf: (ordinal: number) => string | undefined): Promise<void> {
  return until('every node has its zone and machine', () => assertDomains(space, zoneOf).then(() => true), WAIT_MS)
}

async function assertDomains(space: Namespace, zoneOf: (ordinal: number) => string | undefined): Promise<void> {
  const { domains } = (await space.ctl<ClusterStatus>('cluster_status')).failure_domains
  for (const ordinal of [0, 1, 2, 3]) {
    const own = domains.filter(({ nodes }) => nodes.includes(`rabbit@warren-${ordinal}.warren-nodes`))
    assert.deepEqual(
      own.map(({ name }) => name),
      [zoneOf(ordinal), space.pod(ordinal).pod.spec.nodeName],
    )
  }
}

async function checkObjects(space: Namespace): Promise<void> {
  assert.equal(space.pod(0).pod.metadata.annotations['note'], AWKWARD_LINES)
  assert.equal((await space.get<Service>('/api/v1', 'services/warren')).metadata.annotations['note'], AWKWARD_LINES)
  const { spec: policy } = await space.get<NetworkPolicy>('/apis/networking.k8s.io/v1', 'networkpolicies/warren')
  assert.deepEqual(
    policy.ingress.map(({ from, ports }) => [from, ports.map(({ port }) => port)]),
    [
      [[{ podSelector: policy.podSelector }], Array.from({ length: 16 }, (_, at) => 25672 + at)],
      [[{ podSelector: { matchLabels: { 'app.kubernetes.io/name': 'warren-jobs' } } }], [25672, 5671]],
      [ALL_FEATURES.networkPolicy.clients, [5671, 8883, 61614, 5551, 15677, 15676, 15673]],
    ],
  )
  const budget = () =>
    space.get<{ status: { disruptionsAllowed: number } }>('/apis/policy/v1', 'poddisruptionbudgets/warren')
  await until('the budget allows one disruption', async () => (await budget()).status.disruptionsAllowed === 1, WAIT_MS)
  const monitoring = '/apis/monitoring.coreos.com/v1'
  const { spec: monitor } = await space.get<ServiceMonitor>(monitoring, 'servicemonitors/warren')
  const selector = new URLSearchParams(monitor.selector.matchLabels).toString().replaceAll('&', ',')
  const { items } = await space.get<{ items: Service[] }>('/api/v1', `services?labelSelector=${selector}`)
  assert.deepEqual(
    items.map(({ spec }) => spec.ports.find(({ name }) => name === monitor.endpoints[0].port)?.port),
    [15691],
  )
  const rules = join(space.plane.folder, 'rules.json')
  writeFileSync(rules, JSON.stringify((await space.get<{ spec: object }>(monitoring, 'prometheusrules/warren')).spec))
  await run(['promtool', 'check', 'rules', rules], process.env)
  passed('the network policy, the disruption budget, the ServiceMonitor and the alert rules select the right objects')
}

/** Runs the manual's commands that follow `helm upgrade`. */
async function scaleDown(space: Namespace): Promise<void> {
  for (const [, command = ''] of manualSection('Scaling down').matchAll(/^kubectl exec warren-0 -- (.*)$/gm))
    await space.pod(0).exec('sh', '-ec', command)
  assert.equal((await space.ctl<ClusterStatus>('cluster_status')).disk_nodes.length, 3)
  await awaitThreeReplicas(space)
}

async function awaitThreeReplicas(space: Namespace): Promise<void> {
  const isComplete = async (): Promise<boolean> => {
    const queues = (
      await space.ctl<{ name: string; type: string; online: string[] }[]>('list_queues', 'name', 'type', 'online')
    ).filter(({ type }) => type === 'quorum')
    assert.deepEqual(queues.map(({ name, online }) => [name, online.length >= 3]).sort(), [
      ['defined', true],
      ['quorum', true],
    ])
    return true
  }
  await until('the quorum queues have three replicas', isComplete, WAIT_MS)
}
