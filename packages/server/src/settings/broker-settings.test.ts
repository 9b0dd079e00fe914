import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { loadConfig } from '../../../config/src/load-config.ts'
import { VERSION } from '../../../config/src/values/version.ts'
import { brokerConfig } from './broker-settings.ts'

function reported(version: string) {
  const loaded = loadConfig({
    argv: ['--config', 'c'],
    environment: {},
    hostName: 'hare',
    homeDirectory: '/',
    workingDirectory: '/',
    readFile: () => ok(`reported_version = ${version}`),
  })
  if (!loaded.ok || loaded.value.kind !== 'config') throw new Error('no configuration')
  const { product, ownProduct, ownVersion, ...settings } = brokerConfig(loaded.value.config)
  return `${product} ${settings.version}, in truth ${ownProduct} ${ownVersion}`
}

test('clients are told the release of RabbitMQ that is configured, or who the node is', () => {
  expect(reported('3.10.8')).toBe(`RabbitMQ 3.10.8, in truth Warren ${VERSION}`)
  expect(reported('none')).toBe(`Warren ${VERSION}, in truth Warren ${VERSION}`)
})
