// main.ts starts this file in namespaces of its own. Its arguments are a folder and the files of the images.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { ControlPlane } from '../control-plane.ts'
import { environmentIn, passed, run } from '../programs.ts'
import { CONTROLLERS, isolateMachine, startMachine } from './machine.ts'
import { checkRelease } from './release.ts'

const LOG_LINES = 15
const [folder = '', ...images] = process.argv.slice(2)

isolateMachine(folder)
const authority = new Authority()
const plane = new ControlPlane(folder, authority)
try {
  await plane.start(CONTROLLERS)
  await startMachine(plane, images)
  passed('the kubelet, containerd, kube-proxy and CoreDNS are running')
  await checkRelease(plane, authority)
} catch (error) {
  for (const name of readdirSync(folder).filter((each) => each.endsWith('.log')))
    console.error(`== ${name}\n${readFileSync(join(folder, name), 'utf8').split('\n').slice(-LOG_LINES).join('\n')}`)
  const report = `kubectl get pods,pvc,events; tail -n ${2 * LOG_LINES} /var/log/pods/*/*/*.log`
  console.error(await run(['sh', '-c', report], environmentIn(folder)).catch(String))
  throw error
} finally {
  plane.stop()
  authority.remove()
}
