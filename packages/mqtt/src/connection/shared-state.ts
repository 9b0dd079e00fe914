/** The objects that all connections of the protocol share, so that an idle connection needs no buffer of its own. */
import { MqttFieldReader } from '../codec/field-reader.ts'
import { MessageView } from '../codec/message-view.ts'
import { ContentWriter } from '../content/content-writer.ts'
import { DeliveryWriter } from '../content/delivery-writer.ts'
import { VhostMapping } from './login.ts'
import type { MqttConfig } from './mqtt-config.ts'

export class SharedState {
  readonly config: MqttConfig
  readonly reader = new MqttFieldReader()
  readonly message = new MessageView()
  readonly contentWriter: ContentWriter
  readonly deliveryWriter: DeliveryWriter
  readonly vhostsByPort = new VhostMapping('mqtt_port_to_vhost_mapping')
  readonly vhostsByCertificate = new VhostMapping('mqtt_default_vhosts')

  constructor(config: MqttConfig) {
    this.config = config
    this.contentWriter = new ContentWriter(config)
    this.deliveryWriter = new DeliveryWriter(config)
  }
}
