application: { serviceId: orders, settingsPrefix: ActiveActive__, routesIn: silo }
