// Builds deploy/container/Dockerfile, unchanged, without an image registry: its base image is made on this machine.
import { execFileSync } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { addNodeJs, makeDebianRoot } from '../debian.ts'
import { present, ROOT } from '../programs.ts'
import { Engine } from './engine.ts'

export const IMAGE = 'warren'
const DOCKERFILE = 'deploy/container/Dockerfile'
/** The stand-in gets the name that the Dockerfile asks for, so the engine has no reason to pull. */
const BASE_IMAGE = present(
  /^ARG NODE_IMAGE=(.+)$/m.exec(readFileSync(join(ROOT, DOCKERFILE), 'utf8'))?.[1],
  'NODE_IMAGE',
)
const BUILD_MS = 900_000

/** Makes the stand-in for the official Node.js image. `folder` is for temporary files. */
export function importBaseImage(engine: Engine, folder: string): void {
  const root = join(folder, 'base')
  makeDebianRoot(root)
  addNodeJs(root)
  const path = 'ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
  const script = 'tar -C "$1" -c . | docker import --change "$2" - "$3"'
  execFileSync('bash', ['-o', 'pipefail', '-c', script, 'bash', root, path, BASE_IMAGE], { env: engine.environment })
  rmSync(root, { recursive: true })
}

/** The engine must use the machine's network, because the build installs packages. */
export function buildImage(engine: Engine, clone = ROOT): void {
  build(engine, ['-f', join(clone, DOCKERFILE), '-t', IMAGE, clone])
}

/** Makes a stand-in for the HAProxy image of the Compose file from Debian's package. It needs the network too. */
export function buildHaproxyImage(engine: Engine): void {
  const compose = readFileSync(join(ROOT, 'deploy/compose/compose.yaml'), 'utf8')
  const name = present(/image: (haproxy\S*)/.exec(compose)?.[1], "HAProxy's image")
  const lines = [
    `FROM ${BASE_IMAGE}`,
    'RUN apt-get update && apt-get install -y --no-install-recommends haproxy',
    'USER haproxy',
    'STOPSIGNAL SIGUSR1',
    'CMD ["haproxy", "-W", "-db", "-f", "/usr/local/etc/haproxy/haproxy.cfg"]',
  ]
  build(engine, ['-t', name, '-'], lines.join('\n'))
}

function build({ environment: env }: Engine, args: readonly string[], input = ''): void {
  // With --quiet, a failed build still prints its whole output.
  const options = ['--quiet', '--network', 'host']
  execFileSync('docker', ['build', ...options, ...args], {
    env,
    input,
    stdio: ['pipe', 'ignore', 2],
    timeout: BUILD_MS,
  })
}

/** Builds this clone's image and a release's in an engine below `folder`, and writes both to `file`. */
export async function saveImages(
  folder: string,
  file: string,
  release: Record<'sources' | 'version', string>,
): Promise<void> {
  const engine = new Engine(folder)
  try {
    await engine.start('machine')
    importBaseImage(engine, folder)
    buildImage(engine, release.sources)
    await engine.docker('tag', IMAGE, `${IMAGE}:${release.version}`)
    buildImage(engine)
    await engine.docker('save', '--output', file, IMAGE)
  } finally {
    await engine.stop()
  }
}
