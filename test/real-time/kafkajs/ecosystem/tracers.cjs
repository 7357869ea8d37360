// Runs traffic under the tracer that the argument names. A tracer talks only to the collector in COLLECTOR: its
// telemetry, its remote configuration and its search for a cloud's metadata are off.
const collector = new URL(process.env.COLLECTOR);
// A tracer must start before kafkajs is loaded.
const sendInEachWay = (inTrace) => require("./traffic.cjs").sendInEachWay(inTrace);

const tracers = {
  async "@sentry/node"() {
    const sentry = require("@sentry/node");
    sentry.init({
      dsn: `http://fake@${collector.host}/1`,
      tracesSampleRate: 1,
      sendClientReports: false,
      defaultIntegrations: false,
      integrations: [sentry.kafkaIntegration()],
    });
    await sendInEachWay((work) =>
      sentry.startNewTrace(() => sentry.startSpan({ name: "request" }, work)),
    );
    await sentry.close();
  },

  async newrelic() {
    for (const vendor of ["AWS", "AZURE", "AZUREFUNCTION", "DOCKER", "GCP", "KUBERNETES", "PCF"]) {
      process.env[`NEW_RELIC_UTILIZATION_DETECT_${vendor}`] = "false";
    }
    Object.assign(process.env, {
      NEW_RELIC_APP_NAME: "shop",
      NEW_RELIC_LICENSE_KEY: "0".repeat(40),
      NEW_RELIC_HOST: collector.hostname,
      NEW_RELIC_PORT: collector.port,
      NEW_RELIC_IGNORE_SERVER_SIDE_CONFIG: "true",
      NEW_RELIC_SECURITY_AGENT_ENABLED: "false",
      NEW_RELIC_LOG: "stderr",
      NEW_RELIC_LOG_LEVEL: "error",
      NEW_RELIC_FEATURE_FLAG_KAFKAJS_INSTRUMENTATION: "true",
    });
    const newrelic = require("newrelic");
    await new Promise((resolve) => newrelic.agent.once("started", resolve));
    await sendInEachWay((work) => newrelic.startBackgroundTransaction("request", work));
    await new Promise((resolve) => newrelic.shutdown({ collectPendingData: true }, resolve));
  },

  async "dd-trace"() {
    for (const feature of [
      "INSTRUMENTATION_TELEMETRY",
      "REMOTE_CONFIGURATION",
      "CRASHTRACKING",
      "FEATURE_FLAGS",
      "AGENTLESS",
    ]) {
      process.env[`DD_${feature}_ENABLED`] = "false";
    }
    process.env.DD_TRACE_AGENT_URL = collector.origin;
    const tracer = require("dd-trace").init({ flushInterval: 0, startupLogs: false });
    await sendInEachWay((work) => tracer.trace("request", work));
  },

  async "elastic-apm-node"() {
    const apm = require("elastic-apm-node").start({
      serviceName: "shop",
      serverUrl: collector.origin,
      apmServerVersion: "8.15.0",
      cloudProvider: "none",
      centralConfig: false,
      metricsInterval: "0s",
      captureExceptions: false,
      logLevel: "error",
    });
    await sendInEachWay(async (work) => {
      const transaction = apm.startTransaction("request");
      await work();
      transaction.end();
    });
    await apm.flush();
  },
};

// New Relic's connection does not keep the process alive.
const alive = setInterval(() => undefined, 1000);
void tracers[process.argv[2]]().finally(() => clearInterval(alive));
