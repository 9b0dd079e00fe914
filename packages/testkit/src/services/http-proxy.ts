// A reverse proxy for one test: HAProxy in HTTP mode on loopback.
import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort, portTaken, until } from '../nodes/index.ts'

export const hasHaproxy = spawnSync('haproxy', ['-v']).status === 0

export interface HttpProxy {
  readonly port: number
  stop(): void
}

/** Forwards to `target` on 127.0.0.1. `rules` are lines of HAProxy's `listen` section. */
export async function startHttpProxy(target: number, rules: readonly string[]): Promise<HttpProxy> {
  const port = await freePort()
  const folder = mkdtempSync(join(tmpdir(), 'warren-proxy-'))
  const file = join(folder, 'haproxy.cfg')
  const lines = [
    ...['global', 'maxconn 100', 'nbthread 1'],
    ...['defaults', 'mode http', 'timeout connect 30s', 'timeout client 120s', 'timeout server 120s'],
    ...['listen proxy', `bind 127.0.0.1:${port}`, ...rules, `server node 127.0.0.1:${target}`],
  ]
  writeFileSync(file, `${lines.join('\n')}\n`)
  const child = spawn('haproxy', ['-db', '-f', file], { stdio: ['ignore', 'ignore', 'inherit'] })
  const stop = (): void => void child.kill('SIGKILL')
  try {
    await until('HAProxy listens', () => portTaken(port))
    return { port, stop }
  } catch (error) {
    stop()
    throw error
  } finally {
    rmSync(folder, { recursive: true })
  }
}
