// etcd, the API server, the controller manager and the scheduler on loopback.
import { type ChildProcess, spawn } from 'node:child_process'
import { openSync, readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import type { Authority } from '@warren/testkit/certificates'
import { freePort, until } from '@warren/testkit/nodes'
import { environmentIn, run, WAIT_MS } from './programs.ts'

const TOKEN = 'token-of-this-test'
/** The zone of each machine. */
export const MACHINES: Record<string, string> = {
  'machine-1': 'a',
  'machine-2': 'a',
  'machine-3': 'b',
  'machine-4': 'c',
}
const VOLUMES = 8
const CONTROLLERS = ['statefulset', 'serviceaccount', 'disruption', 'persistentvolume-binder', 'garbagecollector']
export const SERVICE_NETWORK = '10.0.0.0/24'

export class ControlPlane {
  readonly folder: string
  readonly #authority: Authority
  readonly #processes: ChildProcess[] = []
  #url = ''

  constructor(folder: string, authority: Authority) {
    this.folder = folder
    this.#authority = authority
  }

  async start(moreControllers: readonly string[] = []): Promise<void> {
    const [etcd, peers] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`]
    const port = await freePort()
    this.#url = `https://127.0.0.1:${port}`
    this.#authority.issue('api')
    const [certificate, key] = [this.#authority.file('api'), this.#authority.file('api-key')]
    writeFileSync(join(this.folder, 'tokens'), `${TOKEN},admin,1,system:masters\n`)
    this.#writeKubeconfig()
    this.spawn('etcd', {
      'data-dir': join(this.folder, 'etcd'),
      'listen-client-urls': etcd,
      'advertise-client-urls': etcd,
      'listen-peer-urls': peers,
      'unsafe-no-fsync': true,
    })
    this.spawn('kube-apiserver', {
      'etcd-servers': etcd,
      'bind-address': '127.0.0.1',
      'advertise-address': '127.0.0.1',
      'secure-port': port,
      'endpoint-reconciler-type': 'none',
      'service-cluster-ip-range': SERVICE_NETWORK,
      'kubelet-preferred-address-types': 'InternalIP',
      'tls-cert-file': certificate,
      'tls-private-key-file': key,
      'token-auth-file': join(this.folder, 'tokens'),
      'authorization-mode': 'RBAC',
      'service-account-issuer': this.#url,
      'service-account-key-file': certificate,
      'service-account-signing-key-file': key,
      'feature-gates': 'PodTopologyLabelsAdmission=true',
      // The machines have no kubelet that would remove the taint of a new machine.
      'disable-admission-plugins': 'TaintNodesByCondition',
    })
    const isReady = async () => (await this.kubectl(['get', '--raw', '/readyz'])) === 'ok'
    await until('the API server listens', async () => Boolean(await this.call('GET', '/version')), WAIT_MS)
    await until('the API server is ready', isReady, WAIT_MS)
    const client = { kubeconfig: join(this.folder, 'kubeconfig'), 'secure-port': 0, 'leader-elect': false }
    this.spawn('kube-controller-manager', {
      ...client,
      controllers: [...CONTROLLERS, ...moreControllers].join(),
      'flex-volume-plugin-dir': join(this.folder, 'volume-plugins'),
      'pvclaimbinder-sync-period': '1s',
    })
    // A pod is unschedulable until its claim is bound. If the scheduler misses that event, it retries only after this
    // time, whose default of five minutes is longer than the checks wait.
    this.spawn('kube-scheduler', { ...client, 'pod-max-in-unschedulable-pods-duration': '1s' })
  }

  stop(): void {
    for (const child of this.#processes) child.kill('SIGKILL')
  }

  kubectl(args: readonly string[], input?: string): Promise<string> {
    return run(['kubectl', ...args], environmentIn(this.folder), input)
  }

  helm(args: readonly string[], input?: string): Promise<string> {
    return run(['helm', ...args], environmentIn(this.folder), input)
  }

  /** Rejects with the API server's message unless the request succeeds. */
  call<Answer = unknown>(method: string, path: string, body?: object): Promise<Answer> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': type }
    return new Promise((settle, reject) => {
      const options = { method, headers, ca: readFileSync(this.#authority.file('ca')) }
      const sent = request(this.#url + path, options, (response) => {
        const isOk = (response.statusCode ?? 500) < 300
        json(response).then(
          (value) => (isOk ? settle(value as Answer) : reject(new Error(JSON.stringify(value)))),
          reject,
        )
      })
      sent.on('error', reject).end(body === undefined ? undefined : JSON.stringify(body))
    })
  }

  /** These machines and volumes exist only as objects. */
  async addMachines(): Promise<void> {
    const capacity = { cpu: '8', memory: '32Gi', pods: '10' }
    for (const [name, zone] of Object.entries(MACHINES)) {
      const labels = { 'kubernetes.io/hostname': name, 'topology.kubernetes.io/zone': zone }
      await this.call('POST', '/api/v1/nodes', { metadata: { name, labels }, status: { capacity } })
    }
    for (let number = 0; number < VOLUMES; number += 1) {
      const spec = { capacity: { storage: '10Gi' }, accessModes: ['ReadWriteOnce'], hostPath: { path: '/unused' } }
      await this.call('POST', '/api/v1/persistentvolumes', { metadata: { name: `volume-${number}` }, spec })
    }
  }

  #writeKubeconfig(): void {
    const cluster = { server: this.#url, 'certificate-authority': this.#authority.file('ca') }
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'test', user: { token: TOKEN } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      'current-context': 'test',
    }
    writeFileSync(join(this.folder, 'kubeconfig'), JSON.stringify(config), { mode: 0o600 })
  }

  /** The program runs until `stop`, and logs to a file in the folder. */
  spawn(program: string, flags: Record<string, string | number | boolean>): void {
    const log = openSync(join(this.folder, `${program}.log`), 'a')
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
    this.#processes.push(spawn(program, args, { env: environmentIn(this.folder), stdio: ['ignore', log, log] }))
  }
}
