/** Exports spans to an OpenTelemetry collector. */
export { openExporter, type SpanOutlet } from './span-exporter.ts'
