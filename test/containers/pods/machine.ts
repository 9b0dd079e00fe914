// One Kubernetes machine in the caller's namespaces: containerd, the kubelet, kube-proxy, CoreDNS and local volumes.
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ControlPlane, SERVICE_NETWORK } from '../control-plane.ts'
import { environmentIn, eventually, run } from '../programs.ts'
import { mountOwnCgroups } from './cgroups.ts'

export const MACHINE = 'machine'
export const MACHINE_ADDRESS = '10.2.0.1'
/** The image also has this tag, so that an upgrade can change the image. */
export const NEXT_TAG = 'next'
export const CONTROLLERS = ['cronjob', 'job', 'endpointslice', 'pvc-protection']

const POD_NETWORK = '10.1.0.0/24'
const SOCKET = '/run/containerd/containerd.sock'
const PAUSE_IMAGE = 'localhost/pause:1'
const VOLUMES = 9
/** The kubelet writes these settings, which no namespace covers. */
const KERNEL_SETTINGS = [
  'vm/overcommit_memory',
  'vm/panic_on_oom',
  'kernel/panic',
  'kernel/panic_on_oops',
  'kernel/keys/root_maxkeys',
  'kernel/keys/root_maxbytes',
]

/** Keeps the changes that Kubernetes makes to a machine inside the caller's mount, network and cgroup namespaces. */
export function isolateMachine(folder: string): void {
  const mount = (...args: string[]) => execFileSync('mount', args)
  for (const path of ['/run', '/var/lib', '/var/log']) mount('-t', 'tmpfs', 'none', path)
  for (const setting of KERNEL_SETTINGS) {
    const copy = join(folder, setting.replaceAll('/', '.'))
    writeFileSync(copy, readFileSync(`/proc/sys/${setting}`))
    mount('--bind', copy, `/proc/sys/${setting}`)
  }
  mountOwnCgroups()
  mount('--make-rshared', '/')

  const ip = (command: string) => execFileSync('ip', command.split(' '))
  ip('link set lo up')
  ip(`address add ${MACHINE_ADDRESS}/32 dev lo`)
  // A connection to a Service needs a route before kube-proxy's rules redirect it.
  ip(`route add ${SERVICE_NETWORK} dev lo src ${MACHINE_ADDRESS}`)
}

export async function startMachine(plane: ControlPlane, images: readonly string[]): Promise<void> {
  const kubeconfig = join(plane.folder, 'kubeconfig')
  await startContainerd(plane, images)
  plane.spawn('kubelet', {
    kubeconfig,
    config: written(plane, 'kubelet.json', JSON.stringify(kubeletSettings())),
    'root-dir': join(plane.folder, 'kubelet'),
    'hostname-override': MACHINE,
    'node-ip': MACHINE_ADDRESS,
  })
  const isReady = async () => /\sReady\s/.test(await plane.kubectl(['get', 'node', MACHINE]))
  await eventually('the machine is ready', isReady)

  plane.spawn('kube-proxy', {
    kubeconfig,
    'hostname-override': MACHINE,
    'cluster-cidr': POD_NETWORK,
    'oom-score-adj': 0,
    // Zero leaves the kernel's limit, which no namespace covers.
    'conntrack-max-per-core': 0,
  })
  const zone = `cluster.local {\n errors\n kubernetes {\n  kubeconfig ${kubeconfig} test\n }\n}\n`
  plane.spawn('coredns', { conf: written(plane, 'Corefile', zone) })
  await addVolumes(plane)
}

async function startContainerd(plane: ControlPlane, images: readonly string[]): Promise<void> {
  const { folder } = plane
  const ipam = { type: 'host-local', subnet: POD_NETWORK, routes: [{ dst: '0.0.0.0/0' }] }
  const network = { cniVersion: '1.0.0', name: 'pods', plugins: [{ type: 'ptp', ipam }] }
  mkdirSync(join(folder, 'cni'))
  written(plane, 'cni/pods.conflist', JSON.stringify(network))
  const settings = `version = 2
root = "${folder}/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${PAUSE_IMAGE}"
restrict_oom_score_adj = true
disable_apparmor = true
cni = { bin_dir = "/usr/lib/cni", conf_dir = "${folder}/cni" }
`
  plane.spawn('containerd', { config: written(plane, 'containerd.toml', settings) })

  const ctr = (...args: string[]) => run(['ctr', '--namespace', 'k8s.io', ...args], environmentIn(folder))
  await eventually('containerd responds', async () => Boolean(await ctr('version')))
  for (const file of [writePauseImage(folder), ...images]) await ctr('images', 'import', file)
  await ctr('images', 'tag', 'docker.io/library/warren:latest', `docker.io/library/warren:${NEXT_TAG}`)
}

/** Every pod needs an image whose process holds its namespaces. Returns a file in the format of `docker save`. */
function writePauseImage(folder: string): string {
  const content = join(folder, 'pause')
  const tar = (...args: string[]) => execFileSync('tar', ['-cf', ...args], { cwd: content })
  mkdirSync(content)
  copyFileSync('/bin/busybox', join(content, 'sleep'))
  tar('layer.tar', 'sleep')

  const digest = createHash('sha256')
    .update(readFileSync(join(content, 'layer.tar')))
    .digest('hex')
  const config = {
    os: 'linux',
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    config: { Entrypoint: ['/sleep', 'inf'] },
    rootfs: { type: 'layers', diff_ids: [`sha256:${digest}`] },
  }
  const manifest = [{ Config: 'config.json', RepoTags: [PAUSE_IMAGE], Layers: ['layer.tar'] }]
  writeFileSync(join(content, 'config.json'), JSON.stringify(config))
  writeFileSync(join(content, 'manifest.json'), JSON.stringify(manifest))
  tar('image.tar', 'manifest.json', 'config.json', 'layer.tar')
  return join(content, 'image.tar')
}

function kubeletSettings(): object {
  return {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    containerRuntimeEndpoint: `unix://${SOCKET}`,
    // Only this run's processes can reach the kubelet's port.
    authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
    authorization: { mode: 'AlwaysAllow' },
    clusterDNS: [MACHINE_ADDRESS],
    clusterDomain: 'cluster.local',
    resolvConf: '',
    volumePluginDir: '/run/volume-plugins',
    failSwapOn: false,
    // A machine that is itself a container may not lower the score or raise the limit.
    oomScoreAdj: 0,
    maxOpenFiles: Number(execFileSync('sh', ['-c', 'ulimit -Hn'], { encoding: 'utf8' })),
    // The images cannot be pulled again, and the machine's other users must not cause evictions.
    imageGCHighThresholdPercent: 100,
    evictionHard: { 'nodefs.available': '0%' },
  }
}

/** The directories belong to root, so a node can use one only through the pod's `fsGroup`. */
async function addVolumes(plane: ControlPlane): Promise<void> {
  const onMachine = { key: 'kubernetes.io/hostname', operator: 'In', values: [MACHINE] }
  for (let number = 0; number < VOLUMES; number += 1) {
    const name = `volume-${number}`
    mkdirSync(join(plane.folder, name))
    const spec = {
      capacity: { storage: '10Gi' },
      accessModes: ['ReadWriteOnce'],
      local: { path: join(plane.folder, name) },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onMachine] }] } },
    }
    await plane.call('POST', '/api/v1/persistentvolumes', { metadata: { name }, spec })
  }
}

function written({ folder }: ControlPlane, name: string, text: string): string {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}
