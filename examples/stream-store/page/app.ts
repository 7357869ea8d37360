/** The page of the shop. Each file in `parts` shows one part of it, and handles the controls of that part. */
import { connect } from "./connection.ts";
import { setAttribute, setShown } from "./drawing/dom.ts";
import { moveDrivers } from "./drawing/map.ts";
import { placePanels } from "./drawing/panels.ts";
import type { Moment } from "./moment.ts";
import { showBrokers } from "./parts/brokers.ts";
import { showDetails } from "./parts/details.ts";
import { showFailures } from "./parts/failures.ts";
import { showHeadline } from "./parts/headline.ts";
import { showRides, showSales } from "./parts/live-cards.ts";
import { showLog } from "./parts/log.ts";
import { startOrderForm } from "./parts/order-form.ts";
import { showPayments } from "./parts/payments.ts";
import { showServices } from "./parts/services.ts";
import { showShop } from "./parts/shop.ts";
import { SteadyCheck } from "./steady-check.ts";

const steadyCheck = new SteadyCheck();

function show(newest: Moment): void {
  const moment = steadyCheck.apply(newest);
  const address = moment.state.stage?.console;
  setShown("console", address !== undefined);
  if (address !== undefined) setAttribute("console", "href", address);
  showHeadline(moment, steadyCheck.hasInShop(moment.nowMs));
  showShop(moment);
  showLog(moment);
  showBrokers(moment);
  showPayments(moment);
  showFailures(moment);
  showServices(moment);
  showSales(moment);
  showRides(moment);
  showDetails(moment);
}

placePanels();
startOrderForm();
connect(show, moveDrivers);
