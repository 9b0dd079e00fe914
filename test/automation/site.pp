# One resource of each type that the module has for a running broker.
rabbitmq_plugin { ['rabbitmq_management', 'rabbitmq_shovel', 'rabbitmq_federation']: ensure => present }

rabbitmq_vhost { 'shop': ensure => present }
rabbitmq_vhost { 'retired': ensure => absent }

rabbitmq_user { 'admin': admin => true, password => 'secret' }
rabbitmq_user { 'app': password => 'a good (pass)word.', tags => ['monitoring', 'policymaker'] }
rabbitmq_user { 'former': ensure => absent }

rabbitmq_user_permissions { 'admin@shop':
  configure_permission => '.*',
  read_permission      => '.*',
  write_permission     => '.*',
}
rabbitmq_user_permissions { 'app@shop':
  configure_permission => '^app\.',
  read_permission      => '.*',
  write_permission     => '^$',
}

rabbitmq_policy { 'limits@shop':
  pattern    => '^orders\.',
  applyto    => 'queues',
  priority   => 1,
  definition => { 'max-length' => '1000', 'dead-letter-exchange' => 'failed' },
}

rabbitmq_parameter { 'origin@shop':
  component_name => 'federation-upstream',
  value          => { 'uri' => 'amqp://', 'expires' => '3600000' },
  require        => Rabbitmq_plugin['rabbitmq_federation'],
}

rabbitmq_exchange { 'sales@shop': user => 'admin', password => 'secret', type => 'topic', durable => true }
rabbitmq_queue { 'orders.new@shop':
  user      => 'admin',
  password  => 'secret',
  arguments => { 'x-queue-type' => 'quorum', 'x-message-ttl' => 60000 },
}
rabbitmq_binding { 'sales@orders.new@shop': user => 'admin', password => 'secret', routing_key => 'sale.#' }
