import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { loadConfig } from '../load-config.ts'

function load(environment: Readonly<Record<string, string>>, ...lines: readonly string[]) {
  const loaded = loadConfig({
    environment,
    hostName: 'hare',
    homeDirectory: '/home/hare',
    workingDirectory: '/srv',
    argv: ['--config', 'warren.conf'],
    readFile: (file) => (file === '/srv/warren.conf' ? ok(lines.join('\n')) : fail('not there')),
  })
  if (!loaded.ok || loaded.value.kind !== 'config') throw new Error(JSON.stringify(loaded))
  return loaded.value.config
}

test('without a collector nothing is sent', () => {
  expect(load({ OTEL_SERVICE_NAME: 'broker' }).tracing).toBeUndefined()
})

test("OpenTelemetry's variables say where spans go, and as what", () => {
  const { tracing, warnings } = load({
    OTEL_EXPORTER_OTLP_ENDPOINT: 'http://collector:4318/',
    OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
    OTEL_EXPORTER_OTLP_HEADERS: 'authorization=Basic%20c2U=, tenant = a',
    OTEL_EXPORTER_OTLP_TIMEOUT: '500',
    OTEL_RESOURCE_ATTRIBUTES: 'service.name=from-attributes,deployment.environment.name=test',
  })
  expect(tracing).toMatchObject({
    address: 'http://collector:4318/v1/traces',
    isJson: true,
    timeoutMs: 500,
    headers: { authorization: 'Basic c2U=', tenant: 'a' },
    attributes: { 'service.name': 'from-attributes', 'deployment.environment.name': 'test' },
  })
  expect(warnings).toEqual([])
})

test('those for traces alone count more, and their address is taken as it is', () => {
  const { tracing } = load(
    {
      OTEL_EXPORTER_OTLP_ENDPOINT: 'http://one:4318',
      OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'https://key@two/t?a=1',
      OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
      OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: 'http/protobuf',
    },
    'otlp.service_name = orders',
  )
  expect(tracing).toMatchObject({ address: 'https://key@two/t?a=1', shownAddress: 'https://two/t', isJson: false })
  expect(tracing?.attributes).toEqual({ 'service.name': 'orders' })
})

test.each([
  [
    { OTEL_EXPORTER_OTLP_ENDPOINT: 'collector:4317' },
    'traces: "collector:4317" does not begin with http:// or https://',
  ],
  [{ OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' }, 'traces: the protocol "grpc" is not supported; using http/protobuf'],
  [{ OTEL_EXPORTER_OTLP_TIMEOUT: '10s' }, 'traces: the timeout "10s" is not a number of milliseconds'],
  [{ OTEL_EXPORTER_OTLP_HEADERS: 'secret' }, 'traces: one of the headers is not name=value'],
  [{ OTEL_RESOURCE_ATTRIBUTES: 'a=%zz' }, 'traces: one of the resource attributes is not name=value'],
])('%o costs a warning, and never the start', (environment, text) => {
  const { warnings } = load({ OTEL_EXPORTER_OTLP_ENDPOINT: 'http://collector:4318', ...environment })
  expect(warnings).toEqual([expect.stringContaining(text)])
  expect(warnings[0]).not.toContain('secret')
})

test.each([
  ['TRUE', false],
  ['false', true],
  ['1', true],
])('OTEL_SDK_DISABLED=%s: spans are sent: %s', (value, isOn) => {
  const { tracing } = load({ OTEL_EXPORTER_OTLP_ENDPOINT: 'http://collector:4318', OTEL_SDK_DISABLED: value })
  expect(tracing !== undefined).toBe(isOn)
})
