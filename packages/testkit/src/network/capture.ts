// Records the traffic between the namespaces with tcpdump, as an observer of the network would.
import { spawn, spawnSync } from 'node:child_process'
import { until } from '../nodes/index.ts'
import { type Namespaces, skipWithoutNamespaces } from './namespaces.ts'

const WAIT_MS = 60_000

/** A test that records traffic calls this first. */
export function skipWithoutCapture(context: Parameters<typeof skipWithoutNamespaces>[0]): void {
  skipWithoutNamespaces(context)
  context.skip(spawnSync('tcpdump', ['--version']).status !== 0, 'tcpdump is not installed')
}

/** Returns all packets that the nodes have exchanged during `work`. */
export async function captureDuring(namespaces: Namespaces, work: () => Promise<unknown>): Promise<Buffer> {
  const [ip = '', ...inHub] = namespaces.launcher('hub')
  const options = ['-i', 'cluster', '-n', '-U', '-B', '32768', '-Z', 'root', '-w', '-']
  const recorder = spawn(ip, [...inHub, 'tcpdump', ...options])
  const chunks: Buffer[] = []
  let status = ''
  recorder.stdout.on('data', (chunk: Buffer) => chunks.push(chunk))
  recorder.stderr.on('data', (text: Buffer) => {
    status += text.toString()
  })

  try {
    await until('tcpdump listens', () => status.includes('listening on'), WAIT_MS)
    await work()

    // Packets are recorded in order, so a last one shows that the recording is complete.
    const marker = 'the end of the recording'
    const send = `echo -n '${marker}' > /dev/udp/${namespaces.hostName(2)}/9`
    spawnSync(ip, [...namespaces.launcher(1).slice(1), 'bash', '-c', send], { timeout: WAIT_MS })
    await until('the recording is complete', () => Buffer.concat(chunks).includes(marker), WAIT_MS)
    return Buffer.concat(chunks)
  } finally {
    recorder.kill()
  }
}
