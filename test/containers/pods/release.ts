// The life of a release on a real kubelet, under Pod Security `restricted`, with the commands of the manual.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { Authority } from '@warren/testkit/certificates'
import { CHART, manualSection } from '../chart.ts'
import type { ControlPlane } from '../control-plane.ts'
import type { StatefulSet } from '../objects.ts'
import { environmentIn, eventually, LONG_WAIT_MS, passed, present, run } from '../programs.ts'
import { lastReleaseIn } from './last-release.ts'
import { MACHINE, MACHINE_ADDRESS, NEXT_TAG } from './machine.ts'
import { PacedLoad } from './paced-load.ts'

const PASSWORD = 'password-of-this-test'
const NODE_PORT = 30672
const AMQP_URL = `amqp://admin:${PASSWORD}@${MACHINE_ADDRESS}:${NODE_PORT}`
const QUEUES = ['quorum', 'mirrored']
const CORE = '/api/v1/namespaces/default'
const IMAGE = { tag: 'latest', pullPolicy: 'Never' }
const TLS = { enabled: true, existingSecret: 'certificate' }

function shellContainer(name: string, script: string): object {
  return {
    name,
    image: 'warren:latest',
    imagePullPolicy: 'Never',
    command: ['sh', '-c', script],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [{ name: 'temporary', mountPath: '/tmp' }],
  }
}

const VALUES = {
  image: IMAGE,
  auth: { password: PASSWORD },
  interNodeTls: TLS,
  protocols: { stream: true },
  advancedConfig: { inline: '[{rabbit, [{heartbeat, 47}]}].' },
  definitions: {
    inline: {
      vhosts: [{ name: '/' }],
      queues: [
        { vhost: '/', name: 'quorum', arguments: { 'x-queue-type': 'quorum' } },
        { vhost: '/', name: 'mirrored' },
      ],
      policies: [
        {
          vhost: '/',
          name: 'ha',
          pattern: '^mirrored$',
          definition: { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' },
        },
      ],
    },
  },
  service: { type: 'NodePort', nodePorts: { amqp: NODE_PORT } },
  podServices: {
    enabled: true,
    type: 'NodePort',
    byOrdinal: [{ nodePorts: { stream: 30550 }, advertisedHost: MACHINE_ADDRESS }, {}, {}],
  },
  backup: { enabled: true, existingClaim: 'backups', schedule: '* * * * *', keep: 1 },
  readinessProbe: { periodSeconds: 1 },
  initContainers: [shellContainer('prepare', 'touch /tmp/prepared')],
  sidecars: [shellContainer('sidecar', 'trap exit TERM; sleep infinity & wait')],
}

export async function checkRelease(plane: ControlPlane, authority: Authority): Promise<void> {
  await prepareNamespace(plane, authority)
  await upgradeLastRelease(plane)
  await install(plane)

  const load = new PacedLoad(AMQP_URL, QUEUES)
  await load.during(() => upgrade(plane))
  assert(load.connections > 1, 'the upgrade has closed no connection')
  const count = await load.assertNothingLost()
  passed(`helm upgrade under load: all ${count} confirmed messages are there, after ${load.connections} connections`)

  await backUpAndRestore(plane)
  await load.assertNothingLost()
  passed("the manual's commands back up, keep only the newest file, and restore a deleted queue")

  await runManual(plane, 'Replacing a lost volume')
  await load.assertNothingLost()
  await ctl(plane, 1, 'await_online_quorum_plus_one')
  const status = JSON.parse(await ctl(plane, 0, 'list_queues', 'name', 'type', 'online', '--formatter', 'json'))
  assert.equal(status.find(({ name }: { name: string }) => name === 'quorum').online.length, 3)
  passed("the manual's commands replace the volume of pod 0, which joins the existing cluster")

  await uninstallDegraded(plane)
  await checkWithoutVolume(plane)
}

async function prepareNamespace(plane: ControlPlane, authority: Authority): Promise<void> {
  await plane.call('PATCH', CORE, { metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } } })
  const names = [...[0, 1, 2].map((ordinal) => `warren-${ordinal}.warren-nodes`), 'small-warren.default.svc']
  authority.issue('nodes', { alternativeNames: names.map((name) => `DNS:${name}`).join() })
  const [ca, cert, key] = ['ca', 'nodes', 'nodes-key'].map((name) => readFileSync(authority.file(name), 'utf8'))
  const stringData = { 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key }
  await plane.call('POST', `${CORE}/secrets`, { metadata: { name: 'certificate' }, stringData })
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  await plane.call('POST', `${CORE}/persistentvolumeclaims`, { metadata: { name: 'backups' }, spec })
}

/** Installs the last release with its own chart and image, and upgrades both as the manual describes. */
async function upgradeLastRelease(plane: ControlPlane): Promise<void> {
  const { chart, version } = lastReleaseIn(plane.folder)
  const { auth, definitions, service } = VALUES
  const values = { image: { ...IMAGE, tag: version }, auth, definitions, service }
  const command = (...args: string[]) => plane.kubectl(['exec', 'former-warren-0', '--', 'ctl', '--silent', ...args])
  await plane.helm(['install', 'former', chart, '--values', '-'], JSON.stringify(values))
  await rolledOut(plane, 'former-warren')
  const formerFlags = (await command('list_feature_flags')).split('\n')
  passed(`helm install of ${version}: three pods are ready`)

  const load = new PacedLoad(AMQP_URL, QUEUES)
  await load.during(async () => {
    await eventually(`${version} confirms`, async () => [...load.confirmed.values()].every(({ size }) => size > 0))
    await plane.helm(['upgrade', 'former', CHART, '--reset-then-reuse-values', '--set', `image.tag=${IMAGE.tag}`])
    await rolledOut(plane, 'former-warren')
    await command('await_online_nodes', '3')
    await command('enable_feature_flag', 'all')
  })
  assert(load.connections > 1, 'the upgrade has closed no connection')
  const flags = await command('list_feature_flags')
  assert.doesNotMatch(flags, /\sdisabled/)
  const added = flags.split('\n').filter((line) => !formerFlags.includes(line))
  const count = await load.assertNothingLost()
  passed(
    `helm upgrade from ${version} under load: all ${count} confirmed messages are there; new flags: ${added.join()}`,
  )
  await uninstall(plane, 'former')
}

async function install(plane: ControlPlane): Promise<void> {
  await plane.helm(['install', 'warren', CHART, '--values', '-'], JSON.stringify(VALUES))
  await rolledOut(plane, 'warren')
  await plane.kubectl(['exec', 'warren-1', '--container', 'sidecar', '--', 'test', '-f', '/tmp/prepared'])
  const settings = await ctl(plane, 1, 'environment')
  assert.match(settings, /heartbeat\W+47\b/)
  passed('helm install: three pods are ready, with an init container, a sidecar and advanced.config')

  assert.match(await shell(plane, 'helm test warren --logs'), /100 were confirmed and 100 delivered/)
  assert.doesNotMatch(await ctl(plane, 0, 'list_users'), /helm-test/)
  passed('helm test sends messages through the Service, and removes its user')

  await eventually('a scheduled backup has succeeded', async () => {
    const path = '/apis/batch/v1/namespaces/default/cronjobs/warren-backup'
    return 'lastSuccessfulTime' in (await plane.call<{ status: object }>('GET', path)).status
  })
  passed('the CronJob has made a backup on its schedule')
}

async function upgrade(plane: ControlPlane): Promise<void> {
  // No further backup is due, because there is a 29 February only every four years.
  const changes = [`image.tag=${NEXT_TAG}`, 'configuration.consumer_timeout=4700000', 'backup.schedule=0 0 29 2 *']
  await plane.helm(['upgrade', 'warren', CHART, '--reuse-values', '--set', changes.join()])
  await rolledOut(plane, 'warren')
  assert.match(await ctl(plane, 0, 'environment'), /consumer_timeout\W+4700000\b/)
}

async function backUpAndRestore(plane: ControlPlane): Promise<void> {
  await runManual(plane, 'Backups')
  const files = (await plane.kubectl(['logs', 'job/backup-now'])).match(/(?<= )[\dT-]+Z\.backup$/gm) ?? []
  assert.equal(files.length, 1, 'the number of files that are kept')

  await ctl(plane, 0, 'delete_queue', 'quorum')
  await runManual(plane, 'Restoring', (script) =>
    script.replace(/[\dT-]+Z\.backup/, present(files[0], 'the file')).replaceAll('orders', 'quorum'),
  )
}

/** Each of the two remaining nodes is needed for the majority, so their stop hooks would wait for 30 minutes. */
async function uninstallDegraded(plane: ControlPlane): Promise<void> {
  await shell(plane, `kubectl cordon ${MACHINE} && kubectl delete pod warren-2`)
  await assert.rejects(ctl(plane, 0, 'check_if_node_is_quorum_critical'), /would lose quorum/)
  await assert.rejects(
    ctl(plane, 0, '--timeout', '3', 'await_online_quorum_plus_one', '--unless-all-stop'),
    /time is up/,
  )
  await uninstall(plane, 'warren')
  await plane.kubectl(['uncordon', MACHINE])
  passed('helm uninstall ends a cluster of which one node is down')
}

async function checkWithoutVolume(plane: ControlPlane): Promise<void> {
  const values = { image: IMAGE, replicas: 1, storage: { enabled: false }, tls: TLS, startupProbe: { enabled: true } }
  await plane.helm(['install', 'small', CHART, '--values', '-'], JSON.stringify(values))
  await rolledOut(plane, 'small-warren')
  assert.doesNotMatch(await plane.kubectl(['get', 'pvc']), /small/)
  assert.match(await shell(plane, 'helm test small --logs'), /100 were confirmed and 100 delivered/)

  await plane.kubectl(['exec', 'small-warren-0', '--', 'ctl', 'set_vm_memory_high_watermark', '0'])
  await assert.rejects(shell(plane, 'helm test small --logs'), /alarm/i)
  passed('one node runs without a volume; helm test passes over TLS, and fails during an alarm')
}

async function uninstall(plane: ControlPlane, release: string): Promise<void> {
  await plane.helm(['uninstall', release])
  await eventually('the pods have stopped', async () => {
    const path = `${CORE}/pods?labelSelector=app.kubernetes.io/name=warren`
    return (await plane.call<{ items: object[] }>('GET', path)).items.length === 0
  })
}

function rolledOut(plane: ControlPlane, name: string): Promise<void> {
  return eventually('the rollout is complete', async () => {
    const path = `/apis/apps/v1/namespaces/default/statefulsets/${name}`
    const { metadata, spec, status } = await plane.call<StatefulSet>('GET', path)
    const counts = [status.replicas, status.updatedReplicas, status.readyReplicas]
    return status.observedGeneration === metadata.generation && counts.every((count) => count === spec.replicas)
  })
}

function ctl(plane: ControlPlane, ordinal: number, ...args: readonly string[]): Promise<string> {
  return plane.kubectl(['exec', `warren-${ordinal}`, '--', 'ctl', ...args])
}

function shell({ folder }: ControlPlane, script: string): Promise<string> {
  return run(['sh', '-ec', `cd "$HOME"\n${script}`], environmentIn(folder), '', LONG_WAIT_MS)
}

async function runManual(plane: ControlPlane, heading: string, adapt = (script: string) => script): Promise<void> {
  const blocks = [...manualSection(heading).matchAll(/^```sh.*?\n(.*?)^```$/gms)]
  assert(blocks.length > 0, `"${heading}" has no commands`)
  for (const [, script = ''] of blocks) await shell(plane, adapt(script).replace('deploy/helm/warren', CHART))
}
