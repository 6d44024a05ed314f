// Runs the steps of scripts/check/ui-check.sh. They share one store, so their order matters.
// Lines of the output that begin with `@` are commands for that script.

import assert from "node:assert/strict";
import { browser, faults, isFirefox, page, phone, work } from "./browser.mjs";
import { chainIsSetUp } from "./chain.mjs";
import * as availability from "./steps/availability.mjs";
import * as channels from "./steps/channels.mjs";
import * as cluster from "./steps/cluster.mjs";
import * as corrections from "./steps/corrections.mjs";
import * as days from "./steps/days.mjs";
import * as files from "./steps/files.mjs";
import * as forms from "./steps/forms.mjs";
import * as items from "./steps/items.mjs";
import * as layout from "./steps/layout.mjs";
import * as locations from "./steps/locations.mjs";
import * as pickup from "./steps/pickup.mjs";
import * as orders from "./steps/orders.mjs";
import * as sales from "./steps/sales.mjs";
import * as scans from "./steps/scans.mjs";
import * as serving from "./steps/serving.mjs";
import * as sheets from "./steps/sheets.mjs";
import * as shop from "./steps/shop.mjs";
import * as stockroom from "./steps/stockroom.mjs";
import * as tokens from "./steps/tokens.mjs";

const SCANS = [
  scans.scanEditsNoFieldOfDraft,
  scans.scanMatchesSkusOnly,
  scans.fastTypingIsKept,
  scans.scanChangesNoDialog,
  scans.scanChangesNoFilter,
  scans.slashOpensNoSearch,
];

const STEPS = [
  serving.pagesAreSmall,
  shop.keyboardSearchesAndBuys,
  shop.refusalIsExplained,
  shop.lostReplySellsOnce,
  items.stockIsManaged,
  orders.orderIsFoundReturnedAndCancelled,
  files.droppedSpreadsheetIsImported,
  shop.markupAndLargeIdsSurvive,
  cluster.killedLeaderIsSeenAndReturns,
  cluster.operatorTransfersDrainsAndBacksUp,
  cluster.numbersShowTheLoad,
  serving.nodeServesPagesWithPolicy,
  tokens.tokenDecidesTheButtons,
  shop.heldEnterBuysNothing,
  shop.changedPriceIsOffered,
  items.largeCatalogIsSearched,
  items.backButtonKeepsRowsAndPosition,
  items.itemIsCreatedEditedAndDeactivated,
  items.scannerOpensItems,
  items.countUndoesNoSale,
  files.columnsAreChosen,
  orders.orderIsEntered,
  orders.readyOrdersAreShipped,
  orders.waitingOrderIsPartlyShipped,
  orders.lostReplyEmptiesDraft,
  orders.orderIsReturnedRefundedAndLabelled,
  orders.ordersAreFiltered,
  orders.importedOrderIsMarked,
  sales.salesAreChartedAndExported,
  orders.amountsFollowTheDecimals,
  ...SCANS,
  forms.orderFormsSendTheirVersion,
  forms.stockFormsSendTheirVersion,
  forms.retryKeepsItsVersion,
  forms.refusalsUseLabelsAndCurrency,
  files.previewShowsResultingStock,
  files.importUndoesNoSale,
  files.importAsksAgainAfterNewPrice,
  orders.customerIsFoundByPartOfName,
  channels.uncountedGoodsArePacked,
  channels.unitsAreCancelledAndRefunded,
  channels.recordedSaleLeavesReservationShort,
  channels.expiredReservationIsSold,
  channels.ledgerIsExported,
  channels.sizeIsSwapped,
  channels.channelOrderHasNoActions,
  sheets.itemIsReceivedWhileItSells,
  sheets.deliveryFileIsBookedOnce,
  sheets.scannedCountKeepsSales,
  sheets.bookingEmptiesDraftOfLeftPage,
  sheets.unknownBookingSurvivesReload,
  sheets.countedDeliveryIsNotAddedAgain,
  sheets.bookingWaitsForSlowScan,
  sheets.correctedFileKeepsItsTime,
  sheets.saleBetweenScansIsNamed,
  sheets.ignoredScansShareOneNote,
  sheets.timeOfCountHasSeconds,
  sheets.fileIsReadInGivenEncoding,
  sheets.questionAboutRowsHasButtons,
  sheets.secondTabLeavesDetailsOfFile,
  sheets.skippedPalletIsNamed,
  sheets.otherQuantityIsExplained,
  sheets.refusedLinesAreNotMarkedAsSent,
  sheets.ledgerLeavesOutSales,
  sheets.itemIsWrittenOffOnceWhileItSells,
  sheets.writeOffBeforeRetryIsNamed,
  forms.unclearRefundIsEntered,
  sales.channelIsReportedAndFiltered,
  sales.saleReloadsNoPapers,
  items.reorderPointShowsLowStock,
  locations.onePlaceHasNoChoice,
  locations.goodsAreMoved,
  locations.draftMovesWithItsLocation,
  locations.itemShowsItsShelves,
  locations.ordersNameTheirLocation,
  locations.reservationsHaveNoLocation,
  locations.scanWithoutDestinationIsIgnored,
  locations.arrowKeysReachEachLocation,
  locations.refusedShipmentStatesOutcomeOnce,
  locations.shelfNumbersCanBeLeftOut,
  locations.shelfBelowZeroHasRemedies,
  locations.doubledUnitsNeedConsent,
  pickup.soldOutListBecomesTransfer,
  pickup.unitIsPutAside,
  pickup.orderIsMovedAndCollected,
  stockroom.unknownScanGetsItsItem,
  stockroom.deliveryIsClosedAndUndone,
  stockroom.partsOfCountAddUp,
  channels.unknownSkuIsGivenToItem,
  layout.phoneShowsSixItems,
  layout.phoneShowsScannedLines,
  layout.tablesFitLaptop,
  availability.itemShowsItsSum,
  availability.belowZeroBeginsWithFewestUnits,
  availability.bookedCountIsReleased,
  availability.deliveryFindsItsOrder,
  availability.pastTransferAsksAboutCount,
  availability.countListsItemsToCountAgain,
  availability.unrelatedReplacementShowsReason,
  chainIsSetUp,
  corrections.pageKnowsTheBranches,
  corrections.replacedTransferKeepsItsPaper,
  corrections.orderStaysOrderAtOtherLocation,
  corrections.forgottenDraftIsAQuestion,
  corrections.receivedOrderLeadsToItsDelivery,
  corrections.droppedLineIsAQuestion,
  corrections.rebookedNoteHasItsFirstTime,
  corrections.locationFollowsToTheItem,
  corrections.shipmentAndRefundShowTheirEffect,
  corrections.pendingWriteStaysInView,
  corrections.unknownSkuNeedsAChoice,
  corrections.scannedBarcodesStayApart,
  corrections.noPartOfCountIsLost,
  corrections.notesHaveNoWordsOfTheApi,
  corrections.transferShowsBothEnds,
  corrections.mistypedWriteOffIsTakenBack,
  corrections.countNamesShortReservations,
  corrections.oneItemNamesBrokenPromises,
  corrections.minimumsFollowTheirFile,
  corrections.numberWithHashIsThatOfTheShop,
  days.branchWorksAllDay,
  days.officeWorksAllMorning,
  days.eachTokenGetsWorkingPages,
  days.refusedButtonsAreNotOffered,
  days.branchReleasesAllButHolds,
  layout.longTextsAreNotCutOff,
  serving.outageIsOneBanner,
  serving.facadeServesPagesWithoutNodes,
];

try {
  for (const step of isFirefox ? [scans.storeIsFilled, ...SCANS] : STEPS) {
    const began = Date.now();
    await step();
    await page.unrouteAll({ behavior: "ignoreErrors" });
    assert.deepEqual(faults, []);
    console.log(`ok ${step.name} (${Date.now() - began} ms)`);
  }
  console.log("@passed");
} catch (error) {
  console.error(error, faults);
  await page.screenshot({ path: `${work}/failure.png`, fullPage: true });
  await phone.screenshot({ path: `${work}/failure-phone.png`, fullPage: true });
} finally {
  await browser.close();
}
